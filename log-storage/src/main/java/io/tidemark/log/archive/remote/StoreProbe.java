package io.tidemark.log.archive.remote;

import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.agrona.concurrent.SystemNanoClock;
import org.jspecify.annotations.Nullable;

/** Rejects a store that ignores the conditions of writes, on which fencing depends. Some do so only in a race. */
final class StoreProbe {
    static final int WRITERS = 4;

    private static final int ROUNDS = 4;

    /** These cover both conditions. A store that allows one write a second to a key takes 5 seconds for each round. */
    private static final int ROUNDS_MIN = 2;

    private static final long FURTHER_ROUNDS_NS = 5_000_000_000L;

    /**
     * S3Proxy 3.0 checks a condition and then writes, so two writers win only if they overlap closely. It passed four
     * rounds in a third of the attempts. An S3 server therefore gets further rounds, for a limited time.
     */
    private static final int S3_ROUNDS = 40;

    private static final long S3_ROUNDS_NS = 1_000_000_000L;

    private StoreProbe() {}

    static void run(ObjectStore store, StoreCalls calls, String run) throws IOException {
        final String key = "probe-" + run;
        final ObjectStore timed = new TimedStore(store, calls);
        String version = null;
        final long startNs = SystemNanoClock.INSTANCE.nanoTime();
        final int rounds = store.location().startsWith("s3:") ? S3_ROUNDS : ROUNDS;
        long limitNs = FURTHER_ROUNDS_NS;
        for (int round = 0; round < rounds; round++) {
            final long passedNs = SystemNanoClock.INSTANCE.nanoTime() - startNs;
            limitNs = round == ROUNDS ? Math.min(limitNs, passedNs + S3_ROUNDS_NS) : limitNs;
            if (round >= ROUNDS_MIN && passedNs > limitNs) {
                break;
            }
            final String expected = version;
            final int winners = race(store, calls, key, expected, round);
            final ObjectStore.Versioned found = timed.get(key, 100);
            if (found == null || found.version().equals(expected)) {
                throw rejected(
                        timed,
                        key,
                        winners == 0
                                ? "rejects a write whose condition holds, or does not show it to the next read"
                                : "does not show a write to the next read");
            }
            // No winner is normal: a write that is repeated after a lost reply fails its own condition.
            if (winners > 1 || timed.replace(key, expected, bytes(round, WRITERS)) != null) {
                throw rejected(
                        timed, key, "ignores the conditions of writes, so two writers could corrupt the archive");
            }
            version = found.version();
        }
        timed.delete(key);
    }

    private static int race(ObjectStore store, StoreCalls calls, String key, @Nullable String version, int round)
            throws IOException {
        final List<StoreCalls.Call<Boolean>> writes = new ArrayList<>();
        for (int writer = 0; writer < WRITERS; writer++) {
            final byte[] bytes = bytes(round, writer);
            writes.add(calls.start(progress -> store.replace(key, version, bytes) != null));
        }
        int winners = 0;
        for (final StoreCalls.Call<Boolean> write : writes) {
            winners += write.await(0) ? 1 : 0;
        }
        return winners;
    }

    private static byte[] bytes(int round, int writer) {
        return (round + " " + writer).getBytes(StandardCharsets.UTF_8);
    }

    private static RemoteStoreException rejected(ObjectStore store, String key, String problem) throws IOException {
        store.delete(key);
        return new RemoteStoreException(
                "the store " + problem + ": location=" + store.location()
                        + "; use a directory, or a store that honours If-Match and If-None-Match",
                null);
    }
}
