package io.tidemark.coordination.zk;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.internal.TlsMaterial;
import io.tidemark.coordination.spi.ClientLoop;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Repeats a {@link TlsProbe} while a connection is down. Does nothing without TLS. Confined to the loop. */
final class TlsDiagnosis {
    /** Longer than a normal connect, which therefore causes no probe. */
    private static final Duration FIRST_DELAY = Duration.ofMillis(500);

    private static final Duration LAST_DELAY = Duration.ofSeconds(5);

    private final ZkContext context;
    private final Consumer<Optional<CoordinationException>> onResult;
    private ClientLoop.@Nullable Timer timer;
    private @Nullable TlsProbe probe;
    private Duration delay = FIRST_DELAY;

    /** {@code onResult} receives the rejection that each probe has found, if any. */
    TlsDiagnosis(ZkContext context, Consumer<Optional<CoordinationException>> onResult) {
        this.context = context;
        this.onResult = onResult;
    }

    /** Does nothing if it has been started already. */
    void start() {
        if (timer == null) {
            delay = FIRST_DELAY;
            schedule();
        }
    }

    private void schedule() {
        context.security().material().ifPresent(files -> timer = context.loop().schedule(delay, () -> run(files)));
    }

    private void run(Supplier<TlsMaterial> files) {
        TlsProbe next = new TlsProbe(
                files, context.address().servers(), context.config().connectTimeout());
        probe = next;
        context.runBlocking("tls-probe", () -> {
            Optional<CoordinationException> rejection = next.rejection();
            context.loop().execute(() -> ended(next, rejection));
        });
    }

    private void ended(TlsProbe ended, Optional<CoordinationException> rejection) {
        if (ended == probe) {
            probe = null;
            delay = LAST_DELAY;
            schedule();
            onResult.accept(rejection);
        }
    }

    void stop() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
        if (probe != null) {
            probe.cancel();
            probe = null;
        }
    }
}
