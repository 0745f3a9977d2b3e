package io.tidemark.partition;

import java.util.Collection;
import java.util.stream.Collectors;

/** The wording shared by all errors about metadata that is older than a broker's data. */
public final class StoreRollback {
    /** What the operator has to do if the brokers have no proof of a rollback. */
    public static final String REPAIR = "run `tidemark metadata rebuild --live --to URI --cluster-id ID`";

    /** The amount by which a metadata rebuild raises every leader epoch. */
    public static final int REBUILD_EPOCH_MARGIN = 100_000;

    private StoreRollback() {}

    /** Returns whether a rebuild lies between two epochs. The earlier one may be above any that the rebuild saw. */
    public static boolean isRebuiltBetween(long earlierEpoch, long laterEpoch) {
        return laterEpoch - earlierEpoch >= REBUILD_EPOCH_MARGIN / 2;
    }

    /** Returns the flags with which a rebuild gives up these brokers and accepts all risks. */
    public static String consentFlags(Collection<Integer> brokers) {
        String ids = brokers.stream().map(String::valueOf).collect(Collectors.joining(","));
        return (ids.isEmpty() ? "" : "--lost-broker " + ids + " ") + "--accept-data-loss";
    }

    /** Returns the error message for evidence given as name=value pairs. */
    public static String message(String evidence) {
        return "the coordination service has gone back in time: " + evidence;
    }
}
