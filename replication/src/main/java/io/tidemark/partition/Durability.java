package io.tidemark.partition;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Defines when a replica may acknowledge a record. */
public enum Durability {
    /** The record is in the replica's log; the operating system may not have written it to the disk yet. */
    REPLICATED {
        @Override
        public long promised(long logEndOffset, long flushedOffset) {
            return logEndOffset;
        }
    },
    /**
     * The transition to {@link #FSYNCED}, used only in partition states. New records need an fsync, but earlier commits
     * may not be on every disk yet, so the guarantee is still that of {@link #REPLICATED}.
     */
    FSYNCING {
        @Override
        public long promised(long logEndOffset, long flushedOffset) {
            return Math.min(logEndOffset, flushedOffset);
        }
    },
    /** The record is fsynced on the replica, so it survives a simultaneous power failure of all replicas. */
    FSYNCED {
        @Override
        public long promised(long logEndOffset, long flushedOffset) {
            return Math.min(logEndOffset, flushedOffset);
        }
    };

    /** The values that users can set on a topic. */
    public static final List<String> NAMES = List.of(REPLICATED.name(), FSYNCED.name());

    /** Parses one of {@link #NAMES}, ignoring case. */
    public static Optional<Durability> named(String text) {
        String name = text.toUpperCase(Locale.ROOT);
        return NAMES.contains(name) ? Optional.of(valueOf(name)) : Optional.empty();
    }

    public boolean requiresFsync() {
        return this != REPLICATED;
    }

    /** Returns the exclusive offset up to which a leader's or follower's log counts towards the high watermark. */
    public abstract long promised(long logEndOffset, long flushedOffset);
}
