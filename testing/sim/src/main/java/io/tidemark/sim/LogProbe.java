package io.tidemark.sim;

import io.tidemark.log.Log;
import io.tidemark.log.clean.LogFacts;
import io.tidemark.log.core.OpenLog;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/** Reads the state of a log that its API does not expose. */
final class LogProbe {
    private static final VarHandle CORE;

    static {
        try {
            CORE = MethodHandles.privateLookupIn(Log.class, MethodHandles.lookup())
                    .findVarHandle(Log.class, "core", OpenLog.class);
        } catch (final ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private LogProbe() {}

    /** Returns the number of truncations started since the log was opened. */
    static long truncations(Log log) {
        return ((OpenLog) CORE.get(log)).retention().truncations();
    }

    static LogFacts segments(Log log, long nowMs) {
        return ((OpenLog) CORE.get(log)).retention().facts(nowMs);
    }
}
