package io.tidemark.backup.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.log.io.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * An operator's choice of one cluster as it is, stored in the form of an {@link Origin}.
 *
 * @param givenUp the last point of each backup at that time, also of the cluster's own. It covers no later point
 */
record Consent(long timeMs, List<Origin.Ancestor> givenUp) {
    static final Consent NONE = new Consent(0, List.of());

    private static String keyOf(String clusterId) {
        return BackupStore.CLUSTERS + clusterId + ".chosen";
    }

    static Consent read(BackupStore store, String clusterId) {
        try {
            final ObjectStore.Versioned stored = store.root().get(keyOf(clusterId), Origin.BYTES_MAX);
            long timeMs = 0;
            final List<Origin.Ancestor> givenUp = new ArrayList<>();
            for (String[] fields : stored == null ? List.<String[]>of() : Origin.linesOf(stored.bytes())) {
                if (fields[0].equals("chosen")) {
                    timeMs = Long.parseLong(fields[1]);
                } else if (fields[0].equals("passed")) {
                    givenUp.add(Origin.ancestor(fields));
                }
            }
            return new Consent(timeMs, givenUp);
        } catch (IOException | NumberFormatException | IndexOutOfBoundsException unreadable) {
            // Nothing is given up then, and the errors ask for the choice again.
            return NONE;
        }
    }

    void write(BackupStore store, String clusterId) {
        final StringBuilder text = new StringBuilder(Origin.VERSION + "chosen " + timeMs + "\n");
        givenUp.forEach(each -> text.append("passed " + Origin.fieldsOf(each)));
        final byte[] bytes = Origin.sealed(text.toString()).getBytes(UTF_8);
        try {
            store.root().put(keyOf(clusterId), bytes.length, () -> new ByteArrayInputStream(bytes));
        } catch (IOException e) {
            throw StoreErrors.failed("written", store.location(), e);
        }
    }
}
