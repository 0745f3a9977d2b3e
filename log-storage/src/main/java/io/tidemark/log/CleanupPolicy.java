package io.tidemark.log;

/** How a log discards old records; Kafka's {@code cleanup.policy}. */
public enum CleanupPolicy {
    /** Retention deletes the oldest segments by age and size. */
    DELETE("delete"),
    /** Compaction keeps the last record of each key, regardless of age and size. */
    COMPACT("compact"),
    /** Both apply, so retention can delete the last record of a key. */
    COMPACT_AND_DELETE("compact,delete"),
    /**
     * Only an explicit deletion or {@link LogConfig#retentionConsumed()} removes records. At {@link
     * LogStoreConfig#bytesMax()}, appends throw {@link SizeLimitException}.
     */
    NONE("none");

    private final String label;

    CleanupPolicy(String label) {
        this.label = label;
    }

    /**
     * Parses {@code none}, {@code delete}, {@code compact}, or the last two in any order with a comma between them.
     *
     * @throws IllegalArgumentException for any other text
     */
    public static CleanupPolicy parse(String text) {
        return switch (text.strip().replaceAll("\\s*,\\s*", ",")) {
            case "none" -> NONE;
            case "delete" -> DELETE;
            case "compact" -> COMPACT;
            case "compact,delete", "delete,compact" -> COMPACT_AND_DELETE;
            default ->
                throw new IllegalArgumentException("unknown cleanup policy: cleanup.policy='" + text
                        + "'; use 'delete', 'compact', 'compact,delete' or 'none'");
        };
    }

    /** {@return the value of {@code cleanup.policy}} */
    public String label() {
        return label;
    }

    /** {@return whether compaction applies} */
    public boolean compacts() {
        return this == COMPACT || this == COMPACT_AND_DELETE;
    }

    /** {@return whether retention by age and size applies} */
    public boolean deletes() {
        return this == DELETE || this == COMPACT_AND_DELETE;
    }
}
