/**
 * A broker's agents, and what reports on them.
 *
 * <ul>
 * <li>{@code BrokerAgents} creates and connects the lanes, the conductor and the maintenance agent. {@code
 *     broker.BrokerLifecycle} runs them on threads, and the simulator steps them itself.
 * <li>{@code Probes} decides health and readiness. {@code BrokerMetrics} and {@code ClusterSampler} collect metrics.
 * <li>{@code CountedCoordination} and {@code DiskCalls} observe the calls to the coordination store and to the disk.
 * <li>{@code MemoryShare} divides {@code memory.bytes} into budgets.
 * <li>{@code ProtocolListener} is the interface that the Kafka module implements.
 * </ul>
 *
 * <p><b>A new broker setting</b> is declared in {@code BrokerSetting}, and {@code BrokerAgents} passes it to the
 * agent that uses it. For a new topic setting or admin request, see {@code io.tidemark.conductor}. A topic setting's
 * default is shown by {@code http.TopicSettings} on the status page, and by {@code ConfigCatalog} to Kafka clients.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.broker.internal;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
