package io.tidemark.jdbc;

import io.tidemark.client.OffsetAndMetadata;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Names the rows of one published batch.
 *
 * @param ids ascending
 * @param nonceSum differs for other rows with the same ids
 */
record Receipt(List<Long> ids, long nonceSum) {
    /** The 4,096 bytes of metadata that every release accepts, less the version and the sum. */
    private static final int IDS_LENGTH_MAX = 4096 - 32;

    private static final String VERSION = "r1 ";
    private static final int RADIX = 36;

    /** Returns the receipt for as many of the first rows as fit, which is at least 290. */
    static Receipt of(List<Row> rows) {
        List<Long> ids = new ArrayList<>();
        long nonceSum = 0;
        long previous = 0;
        int length = 0;
        for (Row row : rows) {
            length += 1 + Long.toString(row.id() - previous, RADIX).length();
            if (length > IDS_LENGTH_MAX) {
                break;
            }
            ids.add(row.id());
            nonceSum += row.nonce();
            previous = row.id();
        }
        return new Receipt(ids, nonceSum);
    }

    /** An offset that no relay has committed names no rows. */
    static Receipt parse(@Nullable OffsetAndMetadata offset) {
        if (offset == null || !offset.metadata().startsWith(VERSION)) {
            return of(List.of());
        }
        String[] fields = offset.metadata().split(" ", -1);
        List<Long> ids = new ArrayList<>();
        long id = 0;
        for (int i = 2; i < fields.length; i++) {
            id += Long.parseLong(fields[i], RADIX);
            ids.add(id);
        }
        return new Receipt(ids, Long.parseLong(fields[1], RADIX));
    }

    /** Returns the version, the sum, and each id's distance from the one before. */
    String text() {
        StringBuilder text = new StringBuilder(VERSION).append(Long.toString(nonceSum, RADIX));
        long previous = 0;
        for (long id : ids) {
            text.append(' ').append(Long.toString(id - previous, RADIX));
            previous = id;
        }
        return text.toString();
    }
}
