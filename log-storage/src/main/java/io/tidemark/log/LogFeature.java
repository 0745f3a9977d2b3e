package io.tidemark.log;

import java.util.Locale;

/**
 * A kind of stored data that an earlier release would misread or destroy. A data directory lists its features before it
 * stores such data, and a release that does not know one of them does not open the directory.
 */
public enum LogFeature {
    /** A log has held records or markers of a transaction. A directory never loses this feature. */
    TRANSACTIONS("0.4"),
    /** A log has an archive. The directory loses this feature when it is closed without such a log. */
    ARCHIVE("0.4"),
    /**
     * A log commits its positions so often that it overwrites them in place. The directory loses this feature when the
     * log and the directory are closed, and through {@link StoreLife#prepareDowngrade}.
     */
    POSITION_SLOTS("0.10");

    private final String since;

    LogFeature(String since) {
        this.since = since;
    }

    /** {@return the name in files and messages} */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** {@return the first release that knows the feature, such as {@code 0.4}} */
    public String since() {
        return since;
    }
}
