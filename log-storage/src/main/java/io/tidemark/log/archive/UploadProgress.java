package io.tidemark.log.archive;

import io.tidemark.log.RemoteStatus;
import io.tidemark.log.StorageException;
import io.tidemark.log.WriterFencedException;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.io.internal.Advised;
import io.tidemark.log.io.internal.LoggerNames;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.StoreClock;
import io.tidemark.log.thread.Signal;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Tells the application, its waiting calls and the platform logger how a log's uploads are going. Thread-safe. */
final class UploadProgress {
    private static final long WARNING_INTERVAL_MS = 600_000;

    private final LogContext context;
    private final LogSegments segments;
    private final StoreClock clock;
    private final Signal changed = new Signal();
    private final AtomicReference<@Nullable BiConsumer<Level, String>> listener = new AtomicReference<>();

    // Guarded by this.
    private RemoteStatus.State state = RemoteStatus.State.CONNECTING;
    private @Nullable StorageException error;
    private @Nullable StorageException maintenanceError;
    private @Nullable StorageException auditError;
    private Supplier<@Nullable StorageException> loss = () -> null;
    private long auditWarnAtMs = Long.MIN_VALUE;
    private long requested;
    private long served;
    private long failures;
    private long failuresAtClose;
    private long completeAtMs;
    private long warnAtMs = Long.MIN_VALUE;
    private long maintenanceWarnAtMs = Long.MIN_VALUE;
    private boolean hasWarned;
    private boolean isClosing;
    private boolean isClosed;

    UploadProgress(LogOwners owners) {
        context = owners.context();
        segments = owners.segments();
        clock = context.storeClock();
        completeAtMs = clock.nowMs();
    }

    synchronized RemoteStatus status() {
        final RemoteFile file = segments.remote().file();
        final LogView view = segments.view();
        final long lagOffsets = Math.max(0, view.endOffset() - file.manifest().endOffset());
        return new RemoteStatus(
                state,
                file.location(),
                view.startOffset(),
                file.manifest().endOffset(),
                lagOffsets,
                Duration.ofMillis(lagOffsets == 0 ? 0 : clock.nowMs() - completeAtMs),
                error != null ? error : backgroundError());
    }

    private @Nullable StorageException backgroundError() {
        final StorageException lost = loss.get();
        return lost != null ? lost : maintenanceError != null ? maintenanceError : auditError;
    }

    synchronized boolean isConnecting() {
        return state == RemoteStatus.State.CONNECTING
                || (state == RemoteStatus.State.RETRYING && segments.remote().safeBelow() == 0);
    }

    synchronized boolean isRetrying() {
        return state == RemoteStatus.State.RETRYING;
    }

    /** False after a close, which hides the failure of the step that it ends. */
    synchronized boolean isActive() {
        return state == RemoteStatus.State.ACTIVE && !isClosed;
    }

    synchronized boolean isFenced() {
        return state == RemoteStatus.State.FENCED;
    }

    synchronized boolean isClosing() {
        return isClosing;
    }

    synchronized boolean isRequested() {
        return requested > served;
    }

    synchronized boolean isServed(long ticket) {
        return served >= ticket;
    }

    synchronized long requested() {
        return requested;
    }

    /** Asks for a round that begins after this call, and returns its ticket. */
    synchronized long request(boolean isLast) {
        isClosing |= isLast;
        failuresAtClose = isLast ? failures : failuresAtClose;
        return ++requested;
    }

    /** Says that the archive has everything that the log had at a time. */
    synchronized void served(long ticket, long timeMs) {
        served = ticket;
        completeAtMs = timeMs;
        state = RemoteStatus.State.ACTIVE;
        error = null;
        changed.wakeAll();
    }

    void succeeded() {
        final boolean hasRecovered;
        synchronized (this) {
            state = RemoteStatus.State.ACTIVE;
            error = null;
            hasRecovered = hasWarned;
            hasWarned = false;
            changed.wakeAll();
        }
        if (hasRecovered) {
            log(Level.INFO, "uploads continue");
        }
    }

    void failed(StorageException cause) {
        final boolean isFinal = cause instanceof WriterFencedException;
        final boolean mustWarn;
        synchronized (this) {
            if (isClosed) {
                return;
            }
            state = isFinal ? RemoteStatus.State.FENCED : RemoteStatus.State.RETRYING;
            error = cause;
            failures++;
            maintenanceError = null;
            mustWarn = isFinal || clock.nowMs() >= warnAtMs;
            warnAtMs = mustWarn ? clock.nowMs() + WARNING_INTERVAL_MS : warnAtMs;
            hasWarned |= mustWarn;
            changed.wakeAll();
        }
        if (mustWarn) {
            log(
                    isFinal ? Level.ERROR : Level.WARNING,
                    String.valueOf(cause.getMessage()),
                    isFinal ? "" : "; the records stay on the disk, and the upload is repeated",
                    cause);
        }
    }

    void maintained(@Nullable StorageException cause) {
        final boolean mustWarn;
        synchronized (this) {
            maintenanceError = cause;
            mustWarn = cause != null && !isClosing && !isClosed && clock.nowMs() >= maintenanceWarnAtMs;
            maintenanceWarnAtMs = mustWarn ? clock.nowMs() + WARNING_INTERVAL_MS : maintenanceWarnAtMs;
        }
        if (mustWarn && cause != null) {
            log(Level.WARNING, String.valueOf(cause.getMessage()), "", cause);
        }
    }

    /** Records a step of the audit. {@code found} describes the lost records at the time of its call. */
    void audited(Supplier<@Nullable StorageException> found, @Nullable StorageException failure) {
        final StorageException lost = found.get();
        final StorageException cause = lost != null ? lost : failure;
        final boolean mustWarn;
        synchronized (this) {
            loss = found;
            auditError = failure;
            mustWarn = cause != null && !isClosing && !isClosed && clock.nowMs() >= auditWarnAtMs;
            auditWarnAtMs = mustWarn ? clock.nowMs() + WARNING_INTERVAL_MS : auditWarnAtMs;
        }
        if (mustWarn && cause != null) {
            log(lost != null ? Level.ERROR : Level.WARNING, String.valueOf(cause.getMessage()), "", cause);
        }
    }

    void log(Level level, String message) {
        log(level, message, "", null);
    }

    /** {@code advice} is for an application's own log, and begins with a semicolon. */
    void log(Level level, String problem, String advice, @Nullable StorageException cause) {
        final BiConsumer<Level, String> receiver = listener.get();
        final String text = problem + advice + "; directory=" + context.files().directory();
        if (receiver instanceof Advised.Listener withoutAdvice) {
            withoutAdvice.onProblem(level, problem, cause);
        } else if (receiver == null) {
            System.getLogger(LoggerNames.LOG).log(level, text);
        } else {
            receiver.accept(level, text);
        }
    }

    void redirect(BiConsumer<Level, String> receiver) {
        listener.set(receiver);
    }

    /** Waits for a round. Returns false after the timeout, a fence or a close, or optionally the next failure. */
    boolean awaitRound(long ticket, long timeoutNs, boolean endsAtFailure) throws InterruptedException {
        final long known;
        synchronized (this) {
            known = failures;
        }
        await(() -> served >= ticket || (endsAtFailure && failures != known), timeoutNs);
        return isServed(ticket);
    }

    /** Waits for the round of a close. Returns false if it has neither ended nor failed. */
    boolean awaitLast(long ticket, long timeoutNs) throws InterruptedException {
        return await(() -> served >= ticket || failures != failuresAtClose, timeoutNs);
    }

    void awaitFirstReply(long timeoutNs) throws InterruptedException {
        await(() -> state != RemoteStatus.State.CONNECTING, timeoutNs);
    }

    private boolean await(BooleanSupplier isDone, long timeoutNs) throws InterruptedException {
        return changed.await(() -> needsNoWait(isDone), timeoutNs);
    }

    private synchronized boolean needsNoWait(BooleanSupplier isDone) {
        return isDone.getAsBoolean() || isClosed || isFenced();
    }

    synchronized void close() {
        isClosed = true;
        changed.wakeAll();
    }
}
