package io.tidemark.metadata;

import io.tidemark.coordination.Entry;
import io.tidemark.wire.Schema;
import java.util.Collection;
import java.util.List;

/** Finds the registered brokers whose release is too old to run beside this one (R12b). */
public final class OutdatedRegistrations {
    private OutdatedRegistrations() {}

    /** Returns their ids. The entries may include other keys. */
    public static List<Integer> among(Collection<Entry> entries) {
        return entries.stream()
                .flatMap(entry -> MetadataKeys.brokerOf(entry.key()).filter(id -> isOutdated(entry)).stream())
                .sorted()
                .toList();
    }

    public static boolean isOutdated(Entry registration) {
        try {
            return MetadataJson.decodeBroker(registration.key().path(), registration.value())
                    .isOutdated();
        } catch (MetadataFormatException broken) {
            // The watch of the registrations reports and skips it.
            return false;
        }
    }

    public static String problem(List<Integer> brokers) {
        return "brokers of a release before 0.9 are registered: brokers=" + brokers + "; " + Schema.UPGRADE_STEP
                + "; the registration of a killed broker ends with its session";
    }
}
