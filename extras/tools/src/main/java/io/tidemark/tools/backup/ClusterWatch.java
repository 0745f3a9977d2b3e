package io.tidemark.tools.backup;

import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.consumer.BatchReader;
import io.tidemark.tools.cli.ClusterOptions;
import io.tidemark.tools.system.CommandFailure;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Notices that a client's cluster was replaced: none of its brokers replies, and a broker of another cluster does.
 * Silence alone is an outage, however long it lasts. Not thread-safe.
 */
final class ClusterWatch implements AutoCloseable {
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);

    private final ClusterOptions options;
    private final String clusterId;
    private final BlockingQueue<ClientClosedException> failures = new ArrayBlockingQueue<>(2);

    /** Has a shorter timeout than the watched client. */
    private final Client probe;

    ClusterWatch(ClusterOptions options, Client watched) {
        this.options = options;
        this.clusterId = idOf(watched);
        this.probe = options.connect(REQUEST_TIMEOUT);
        watched.onFailure(failures::add);
        probe.onFailure(failures::add);
    }

    private static String idOf(Client client) {
        return client.admin().describeCluster().clusterId();
    }

    String clusterId() {
        return clusterId;
    }

    /** Returns when the cluster was replaced, and throws if the client fails first. */
    void awaitReplacement() throws InterruptedException {
        do {
            ClientClosedException failure = failures.poll(CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
            if (failure != null) {
                throw new CommandFailure(
                        "the backup has stopped, because its client has failed: cause=" + failure.getCause()
                                + "; start it again",
                        failure);
            }
        } while (!isReplaced());
    }

    private boolean isReplaced() {
        try {
            return !idOf(probe).equals(clusterId);
        } catch (TidemarkException silent) {
            return !Thread.currentThread().isInterrupted()
                    && !probe.isFailed()
                    && (hasMetOtherCluster() || optionsLeadToOtherCluster());
        }
    }

    /** Covers new brokers at the old addresses, also if they have a new coordination URI. */
    private boolean hasMetOtherCluster() {
        try (BatchReader reader = BatchReader.of(probe.consumer())) {
            return !reader.context().agent().cluster().warning().isEmpty();
        }
    }

    /** Covers brokers at new addresses that have registered at the old coordination URI. */
    private boolean optionsLeadToOtherCluster() {
        try (Client fresh = options.connect(REQUEST_TIMEOUT)) {
            return !idOf(fresh).equals(clusterId);
        } catch (TidemarkException | CommandFailure outage) {
            return false;
        }
    }

    @Override
    public void close() {
        probe.close();
    }
}
