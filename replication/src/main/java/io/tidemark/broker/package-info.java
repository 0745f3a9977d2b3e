/**
 * The API for embedding a broker in an application.
 *
 * <p>{@link io.tidemark.broker.Broker#start(io.tidemark.broker.BrokerConfig)} starts one from an immutable {@link
 * io.tidemark.broker.BrokerConfig}. Each broker has its own threads, data directory and port, so several can run
 * independently in one JVM.
 */
@NullMarked
package io.tidemark.broker;

import org.jspecify.annotations.NullMarked;
