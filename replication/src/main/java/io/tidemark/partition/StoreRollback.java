package io.tidemark.partition;

/** The wording shared by all errors about metadata that is older than a broker's data. */
public final class StoreRollback {
    /** What the operator has to do if the brokers have no proof of a rollback. */
    public static final String REPAIR = "run `tidemark metadata rebuild --live --to URI --cluster-id ID`";

    /** The amount by which a metadata rebuild raises every leader epoch. */
    public static final int REBUILD_EPOCH_MARGIN = 100_000;

    private StoreRollback() {}

    /** Returns the error message for evidence given as name=value pairs. */
    public static String message(String evidence) {
        return "the coordination service has gone back in time: " + evidence;
    }

    /** Returns the advice to run a rebuild with the given flags. Omits a URI that may contain a secret. */
    public static String advice(String store, String flags) {
        if (store.startsWith("local:")) {
            return "stop the broker and run `tidemark metadata rebuild --to " + store + " DATA_DIRECTORY`";
        }
        String uri = store.matches("[\\w+]+://[\\w.,:/-]+") ? store : "URI";
        return "run `tidemark metadata rebuild --live --to " + uri + " " + flags + "`";
    }
}
