/**
 * The handlers that describe or change the cluster: metadata, topics, settings, leaders, replicas and ACLs. The
 * connection calls them. They describe the broker's own view of the cluster, and send changes to the controller.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.kafka.admin;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
