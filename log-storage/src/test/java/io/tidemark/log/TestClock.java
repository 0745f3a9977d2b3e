package io.tidemark.log;

import io.tidemark.log.io.SystemFileSystem;
import java.nio.file.Path;
import org.agrona.concurrent.SystemNanoClock;

/** A wall clock that tests set. */
final class TestClock {
    private volatile long timeMs;

    TestClock(long timeMs) {
        this.timeMs = timeMs;
    }

    void set(long time) {
        timeMs = time;
    }

    /** Opens a store on the real file system with this clock. */
    LogStore store(Path directory) {
        return LogStore.open(
                directory, LogStoreConfig.defaults(), new SystemFileSystem(), () -> timeMs, SystemNanoClock.INSTANCE);
    }
}
