package io.tidemark.log;

import java.nio.file.Path;

/** The settings for tests that decide when a log is flushed, or that append too much to fsync each record. */
public final class Unflushed {
    public static final LogConfig CONFIG = builder().build();

    private Unflushed() {}

    public static LogConfig.Builder builder() {
        return LogConfig.builder().durability(LogDurability.PAGE_CACHE).flushInterval(LogConfig.FOREVER);
    }

    public static Log open(Path directory) {
        return Log.openShared(directory, CONFIG);
    }
}
