/**
 * Start with {@link Broker} and its immutable {@link BrokerConfig}, which embed a broker in an application. Each broker
 * has its own threads, data directory and port, so several can run independently in one JVM.
 */
@NullMarked
package io.tidemark.broker;

import org.jspecify.annotations.NullMarked;
