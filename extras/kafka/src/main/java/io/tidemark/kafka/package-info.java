/**
 * Translates the Kafka protocol into native requests. It has no API: set {@code kafka.port} to enable it.
 *
 * <p>The broker starts {@code KafkaListener}, which owns the port and the thread. A {@code KafkaConnection} decodes
 * each request, passes it to the handler that {@code ApiRegistry} names, and writes the replies in order. A package
 * uses only the packages on lower lines of this list:
 *
 * <pre>
 * (this package)   the listener, its connections and the list of served requests
 * records, admin   handlers for the records of a partition; handlers that describe or change the cluster
 * coordinator      handlers for groups and transactions
 * call             a request in progress, and its client's login and session
 * broker, message  what all connections share; Kafka's wire format
 * </pre>
 *
 * <p>To serve a new Kafka request, add its key to {@link io.tidemark.kafka.message.Api}. Write an {@link
 * io.tidemark.kafka.call.ApiHandler} in {@code records}, {@code coordinator} or {@code admin}, according to the
 * request's subject. Then add the handler to {@code ApiRegistry} with its versions, which also advertises it.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.kafka;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
