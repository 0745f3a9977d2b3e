package io.tidemark.backup.internal.write;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.Behind;
import io.tidemark.backup.Gap;
import io.tidemark.backup.internal.store.WriterSettings;
import io.tidemark.text.LogText;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the problems of a continuous backup, and remembers the latest. Only the writer's thread writes the fields. */
final class WriterReports {
    static final long WARNING_INTERVAL_NS = TimeUnit.MINUTES.toNanos(10);

    private static final Logger LOG = LoggerFactory.getLogger(WriterReports.class);
    private static final String NO_PROBLEM = "the copy has not finished, or the store or the cluster does not reply";

    private final WriterSettings settings;
    private final Age age;
    private volatile String problem = NO_PROBLEM;
    private boolean hasWarned;
    private boolean hasWarnedOfOtherCluster;
    private long warnedNs;
    private List<Gap> reportedGaps = List.of();

    WriterReports(WriterSettings settings, Age age) {
        this.settings = settings;
        this.age = age;
    }

    /** Returns why the backup may lack something, as escaped text. Thread-safe. */
    String problem() {
        return problem;
    }

    /** Remembers a problem without logging it. */
    void note(@Nullable Object cause) {
        problem = LogText.escapeWhole(String.valueOf(cause));
    }

    void onFailure(@Nullable Object cause) {
        note(cause);
        warn("the backup has failed, and tries again");
    }

    /** The warning about an outage that came before does not delay this one. */
    void onRefusal(@Nullable String cause) {
        final String former = problem;
        note(cause);
        hasWarned &= problem.equals(former);
        warn("the backup makes no restore points");
    }

    /** The warning about the outage that came before does not delay this one. */
    void onOtherCluster(Throwable failure) {
        note(failure.getMessage() + "; if that cluster has replaced this one, it has no backup until you start one"
                + " with a new client, as by restarting the application");
        hasWarned &= hasWarnedOfOtherCluster;
        hasWarnedOfOtherCluster = true;
        warn("the backup's cluster does not reply, and another cluster has its address");
    }

    void onPoint(BackupDescription description) {
        description.gaps().stream()
                .filter(gap -> !reportedGaps.contains(gap))
                .findFirst()
                .ifPresent(gap -> LOG.info(
                        "the backup lacks records, and 'tidemark backup describe' lists all such ranges: partition={},"
                                + " fromOffset={}, toOffset={}, cause={}",
                        gap.partition(),
                        gap.fromOffset(),
                        gap.toOffset(),
                        gap.cause()));
        reportedGaps = description.gaps();
        hasWarnedOfOtherCluster = false;
        if (description.behind().isEmpty()) {
            note(description.isDamaged() ? "objects are missing or corrupt, and are being replaced" : NO_PROBLEM);
            if (hasWarned) {
                hasWarned = false;
                LOG.info("the backup is up to date again: location={}", settings.location());
            }
            return;
        }
        final Behind first = description.behind().get(0);
        note((first.partition() == null ? "groups" : first.partition()) + ": " + first.reason());
        // A transaction or a failover that spans a few rounds is ordinary.
        if (age.get().toMillis() > settings.leaseMs()) {
            warn("the backup is behind");
        }
    }

    /** {@code otherCluster} is the client's warning of another cluster at its addresses, or empty. Thread-safe. */
    void onCloseWithoutPoint(String otherCluster) {
        if (otherCluster.isEmpty()) {
            log("the backup has closed without a complete last point, so it may lack the latest records and offsets");
        } else {
            LOG.warn(
                    "the former cluster's backup ends without a last point, because another cluster has its address:"
                            + " location={}, ageSeconds={}",
                    settings.location(),
                    age.get().toSeconds());
        }
    }

    private void warn(String what) {
        if (!hasWarned || System.nanoTime() - warnedNs > WARNING_INTERVAL_NS) {
            hasWarned = true;
            warnedNs = System.nanoTime();
            log(what);
        }
    }

    private void log(String what) {
        LOG.warn(
                "{}: location={}, ageSeconds={}, cause={}",
                what,
                settings.location(),
                age.get().toSeconds(),
                problem);
    }
}
