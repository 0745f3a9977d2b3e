package io.tidemark.backup.internal.store;

import io.tidemark.client.Admin;
import io.tidemark.client.OffsetAndMetadata;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Says that a topic is the unfinished work of a restore. It is the metadata of a committed offset in the topic's first
 * partition, so it survives a failover, and goes when the topic is deleted.
 *
 * @param point the offset of the restore point in the cluster's journal
 * @param options from {@code RestoreRequest.optionsFor}
 */
public record RestoreMark(String clusterId, long point, String options) {
    public static final String GROUP = "tidemark-restore";

    private static final Pattern TEXT = Pattern.compile("(\\S+) (\\d{1,18}) (.+)");

    /** Returns the marks by topic. */
    public static Map<String, RestoreMark> readAll(Admin admin) {
        final Map<String, RestoreMark> marks = new HashMap<>();
        // Unlike the list, a request for a group would create the groups topic.
        if (admin.listConsumerGroups().contains(GROUP)) {
            admin.listConsumerGroupOffsets(GROUP).forEach((name, offset) -> {
                final Matcher parts = TEXT.matcher(offset.metadata());
                if (parts.matches()) {
                    marks.put(
                            name.topic(),
                            new RestoreMark(parts.group(1), Long.parseLong(parts.group(2)), parts.group(3)));
                }
            });
        }
        return marks;
    }

    public OffsetAndMetadata toOffset() {
        return new OffsetAndMetadata(0, clusterId + " " + point + " " + options);
    }
}
