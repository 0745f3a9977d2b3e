package io.tidemark.log.io.fake;

import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The injected failures that wait for their calls. Guarded by the file system's monitor. */
final class PendingFaults {
    /** A pending failure, which counts matching calls down to zero. */
    private static final class Fault {
        final EnumSet<Call> calls;
        final Predicate<Path> files;
        final Throwable failure;
        final boolean isLasting;
        int left;

        Fault(EnumSet<Call> calls, Predicate<Path> files, Throwable failure, int left, boolean isLasting) {
            this.calls = calls;
            this.files = files;
            this.failure = failure;
            this.left = left;
            this.isLasting = isLasting;
        }
    }

    private final List<Fault> faults = new ArrayList<>();

    /** Fails the nth next matching call, or every matching call if the fault is lasting. */
    void add(EnumSet<Call> calls, Predicate<Path> files, Throwable failure, int n, boolean isLasting) {
        if (n < 1 || !(failure instanceof IOException || failure instanceof Error)) {
            throw new IllegalArgumentException("n=" + n + ", failure=" + failure);
        }
        faults.add(new Fault(calls, files, failure, n, isLasting));
    }

    void clear() {
        faults.clear();
    }

    boolean hasSingleFault() {
        return faults.stream().anyMatch(fault -> !fault.isLasting);
    }

    /** Counts a call, and returns the failure that is due, if any. */
    @Nullable
    Throwable count(Call call, Path path) {
        for (final Iterator<Fault> all = faults.iterator(); all.hasNext(); ) {
            final Fault fault = all.next();
            if (fault.calls.contains(call) && fault.files.test(path)) {
                if (fault.isLasting) {
                    return fault.failure;
                }
                fault.left--;
                if (fault.left == 0) {
                    all.remove();
                    return fault.failure;
                }
            }
        }
        return null;
    }

    /** Throws a failure that is an {@link Error}, and otherwise returns the exception for the call to throw. */
    static IOException thrown(Call call, Throwable failure) {
        // Show the failing call, not the code that injected the fault.
        failure.fillInStackTrace();
        if (failure instanceof Error error) {
            throw error;
        }
        if (failure instanceof NoSpaceException && (call == Call.FORCE || call == Call.SYNC_DIRECTORY)) {
            // A failed fsync is never reported as lack of space.
            return new IOException(failure.getMessage(), failure);
        }
        return (IOException) failure;
    }
}
