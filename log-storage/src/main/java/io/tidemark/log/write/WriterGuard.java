package io.tidemark.log.write;

import io.tidemark.log.TopicPartition;
import io.tidemark.log.thread.Headroom;
import io.tidemark.log.thread.Runner;
import java.lang.invoke.ConstantBootstraps;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Enforces a single writer. The first thread to append becomes the owner until it ends. Each check costs a
 * comparison and a fence.
 *
 * <p>While there is no owner, maintenance works under the lock. A shared log never has one, and each append takes
 * the lock (tens of nanoseconds).
 *
 * <p>Closing unmaps memory, so it must wait for the writer or the JVM would crash. The owner announces entry and then
 * checks for a close; the closer announces itself and then checks for the owner. A full fence on each side ensures that
 * one sees the other.
 *
 * <p>Leaving needs no method call, because any call can overflow the application's stack.
 */
public final class WriterGuard {
    /** A change to the log. The parameters pass its arguments without allocating. */
    @FunctionalInterface
    public interface Write<A, B> {
        long apply(@Nullable A first, @Nullable B second, long number, int index, int length);
    }

    private static final Write<LongSupplier, Void> SUPPLY =
            (work, none, number, index, length) -> Objects.requireNonNull(work).getAsLong();
    /** How many writes check the stack first, after one has overflowed it. */
    private static final int STACK_CHECKS = 1_000;

    /** An executor starts the next task while the thread of the previous one is still ending. */
    private static final long OWNER_END_WAIT_MS = 500;

    private static final long WRITER_POLL_NS = 100_000;

    private static final VarHandle INSIDE = ConstantBootstraps.fieldVarHandle(
            MethodHandles.lookup(), "inside", VarHandle.class, WriterGuard.class, int.class);

    private final TopicPartition partition;
    private final boolean isShared;
    /** Held to change the owner, or to work on a log without one. */
    private final WriterLock lock = new WriterLock();

    /** Created here, because linking a lambda on a nearly full stack throws {@link InternalError}. */
    private final Supplier<Boolean> takeOwnership = this::takeOwnership;

    private volatile @Nullable Thread owner;
    /** Depth of the owner's nested calls. Written only by the owner. */
    private volatile int inside;

    private volatile boolean isClosing;
    /** Written by the owner or under the lock. */
    private int stackChecksLeft;

    public WriterGuard(TopicPartition partition, boolean isShared) {
        this.partition = partition;
        this.isShared = isShared;
    }

    /** Runs work that may change the log end. */
    public long call(LongSupplier work) {
        return write(SUPPLY, work, null, 0, 0, 0);
    }

    /** Like {@link #call}, with arguments. */
    public <A, B> long write(
            Write<A, B> write, @Nullable A first, @Nullable B second, long number, int index, int length) {
        if (isShared) {
            return locked(write, first, second, number, index, length);
        }
        if (owner != Thread.currentThread()) {
            claim();
        }
        final int before = inside;
        try {
            // The volatile store is the fence before the load after it; see the class comment.
            inside = before + 1;
            if (isClosing && before == 0) {
                awaitClosed();
            }
            checkStack();
            final long result = write.apply(first, second, number, index, length);
            INSIDE.setRelease(this, before);
            return result;
        } catch (final Throwable thrown) {
            inside = before;
            if (thrown instanceof StackOverflowError) {
                stackChecksLeft = STACK_CHECKS;
            }
            throw thrown;
        }
    }

    private <A, B> long locked(
            Write<A, B> write, @Nullable A first, @Nullable B second, long number, int index, int length) {
        final boolean isOutermost = lock.acquire();
        try {
            checkStack();
            return write.apply(first, second, number, index, length);
        } catch (final StackOverflowError e) {
            stackChecksLeft = STACK_CHECKS;
            throw e;
        } finally {
            if (isOutermost) {
                lock.holder = null;
                lock.wakeNext();
            }
        }
    }

    private <T> T locked(Supplier<T> work) {
        final boolean isOutermost = lock.acquire();
        try {
            return work.get();
        } finally {
            if (isOutermost) {
                lock.holder = null;
                lock.wakeNext();
            }
        }
    }

    /** A thread that unwinds an overflow may append at every depth, and one of those would stop halfway. */
    private void checkStack() {
        if (stackChecksLeft > 0) {
            stackChecksLeft--;
            Headroom.requireStack();
        }
    }

    /** Waits for the close to finish, so that the owner then sees a closed log. */
    private void awaitClosed() {
        INSIDE.setRelease(this, 0);
        locked(() -> inside = 1);
    }

    private void claim() {
        awaitOwnerEnd();
        locked(takeOwnership);
    }

    private boolean takeOwnership() {
        forgetEndedOwner();
        final Thread other = owner;
        if (other != null) {
            throw new IllegalStateException("log is owned by another thread: log=" + partition + ", owner="
                    + other.getName() + ", caller=" + Thread.currentThread().getName()
                    + "; append from one thread, or call releaseOwnership() on the owner thread first");
        }
        owner = Thread.currentThread();
        return true;
    }

    private void awaitOwnerEnd() {
        final Thread other = owner;
        if (other == null) {
            return;
        }
        boolean isInterrupted = Thread.interrupted();
        try {
            other.join(OWNER_END_WAIT_MS);
        } catch (final InterruptedException e) {
            isInterrupted = true;
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Requires the lock. Seeing that a thread has ended also makes all its writes visible. */
    private void forgetEndedOwner() {
        final Thread other = owner;
        if (other != null && !other.isAlive()) {
            owner = null;
            inside = 0;
        }
    }

    /** Waits for an append in progress, and runs a close while it blocks new ones. */
    public <T> T close(Supplier<T> work) {
        return locked(() -> {
            awaitWriter();
            return work.get();
        });
    }

    private void awaitWriter() {
        isClosing = true;
        final Thread other = owner;
        if (other != null && other != Thread.currentThread()) {
            while (inside > 0 && other.isAlive()) {
                Runner.pause(WRITER_POLL_NS);
            }
        }
    }

    /** Lets another thread become the owner; has no effect if the caller is not the owner. */
    public void releaseOwnership() {
        if (owner == Thread.currentThread()) {
            locked(() -> {
                owner = null;
                return true;
            });
        }
    }

    public boolean isOwnedByCaller() {
        return owner == Thread.currentThread();
    }

    /** Runs the work if the caller is the owner or there is none, and returns whether it ran. */
    boolean tryRun(Runnable work) {
        return locked(() -> {
            forgetEndedOwner();
            if (owner != null && owner != Thread.currentThread()) {
                return false;
            }
            work.run();
            return true;
        });
    }
}
