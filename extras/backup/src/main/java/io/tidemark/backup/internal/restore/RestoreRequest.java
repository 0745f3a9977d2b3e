package io.tidemark.backup.internal.restore;

import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The values of a {@code Restore.Builder}.
 *
 * @param targets the name in the cluster, by the name in the backup; empty for all topics
 * @param until null for the last point
 * @param cluster the start of a cluster id; may be empty
 */
public record RestoreRequest(
        String location,
        Map<String, String> targets,
        @Nullable Instant until,
        String cluster,
        boolean skipsGroups,
        boolean acceptsLoss,
        boolean isOnlyIfEmpty,
        boolean isListOnly) {
    /** Returns the options that select a topic. A repeated request has the same text. */
    String optionsFor(String topic) {
        return (targets.isEmpty() ? "all topics" : "--topic " + topic)
                + (until == null ? "" : " --until-time " + until);
    }

    /** Returns {@link #until} in milliseconds, limited to what a point can have. */
    long untilMs() {
        final Instant last = Instant.ofEpochMilli(Long.MAX_VALUE - 1);
        if (until == null || until.isAfter(last)) {
            return last.toEpochMilli();
        }
        return until.isBefore(Instant.EPOCH) ? 0 : until.toEpochMilli();
    }
}
