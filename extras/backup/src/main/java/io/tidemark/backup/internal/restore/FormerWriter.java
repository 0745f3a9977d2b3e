package io.tidemark.backup.internal.restore;

import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.store.Journal;
import io.tidemark.log.RemoteSummary;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits for the writer of another cluster to stop, so that a service is not restored beside its running predecessor. A
 * writer that closes removes its lease. One that was killed leaves it, and is recognized by its silence.
 */
final class FormerWriter {
    private static final Logger LOG = LoggerFactory.getLogger(FormerWriter.class);
    private static final long POLL_MS = 500;

    /** A lease is two intervals and this. */
    private static final long LEASE_MARGIN_MS = 60_000;

    private static final long SILENCE_MARGIN_MS = 10_000;

    /** With an interval of a day, a start would otherwise hang for 36 hours before anyone saw an error. */
    private static final long WAIT_MS_MAX = TimeUnit.MINUTES.toMillis(5);

    /** The time, which a test replaces. */
    interface Timer {
        default long wallMs() {
            return System.currentTimeMillis();
        }

        default long elapsedMs() {
            return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
        }

        default void sleep(long ms) throws InterruptedException {
            TimeUnit.MILLISECONDS.sleep(ms);
        }
    }

    private FormerWriter() {}

    /**
     * Returns when the writer has closed, or has written nothing for one and a half intervals and 10 seconds.
     *
     * @param manifest reads the journal's manifest again
     * @throws BackupException if the writer still writes after the length of its lease, or has not been silent for
     *     long enough after 5 minutes
     */
    static void awaitEnd(String clusterId, Supplier<RemoteSummary> manifest, Timer timer) throws InterruptedException {
        RemoteSummary seen = manifest.get();
        final long leaseMs = Journal.leaseMs(seen);
        final long intervalMs = Math.max(0, leaseMs - LEASE_MARGIN_MS) / 2;
        final long silenceMs = intervalMs * 3 / 2 + SILENCE_MARGIN_MS;
        final long silentMs = Math.max(0, timer.wallMs() - seen.updated().toEpochMilli());
        if (leaseMs == 0 || silentMs >= silenceMs) {
            return;
        }
        LOG.info(
                "the restore waits, because the former cluster's writer may still run: location={}, seconds={}",
                seen.location(),
                TimeUnit.MILLISECONDS.toSeconds(Math.min(WAIT_MS_MAX, silenceMs - silentMs)));
        final long startMs = timer.elapsedMs();
        long writtenMs = startMs - silentMs;
        while (Journal.leaseMs(seen) > 0 && timer.elapsedMs() - writtenMs < silenceMs) {
            if (timer.elapsedMs() - startMs >= leaseMs) {
                throw new BackupException(
                        "the former instance is running, and still writes its backup: cluster=" + clusterId
                                + ", written=" + seen.updated() + "; stop it, because each of two instances would"
                                + " get records that the other lacks",
                        null);
            }
            if (timer.elapsedMs() - startMs >= WAIT_MS_MAX) {
                throw new BackupException(
                        "the former instance may still be running, because its backup has a long interval: cluster="
                                + clusterId + ", written=" + seen.updated() + "; if it runs, stop it. If it is dead,"
                                + " a start at " + seen.updated().plusMillis(silenceMs) + " or later succeeds, and"
                                + " 'tidemark backup restore' restores at once",
                        null);
            }
            timer.sleep(POLL_MS);
            final RemoteSummary now = manifest.get();
            if (!now.updated().equals(seen.updated())) {
                writtenMs = timer.elapsedMs();
            }
            seen = now;
        }
    }
}
