package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.coordination.thread.Runner;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.zookeeper.server.SyncRequestProcessor;
import org.apache.zookeeper.util.ServiceUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads of one member. A thread that ZooKeeper creates inherits this group, which identifies it when it asks to
 * exit the JVM, and at close. Thread-safe.
 */
final class MemberThreads extends ThreadGroup {
    private static final Logger LOG = LoggerFactory.getLogger(MemberThreads.class);
    private static final Duration END_WAIT = Duration.ofSeconds(5);

    private final LongSupplier nanoClock = SystemSeam.nanoClock();
    private volatile Consumer<Throwable> onFailure;
    private volatile boolean isStopping;
    private volatile List<Thread> ofEarlierPeers = List.of();

    MemberThreads(String name, Consumer<Throwable> onFailure) {
        super(name);
        this.onFailure = onFailure;
    }

    /**
     * Wraps ZooKeeper's JVM-wide exit procedure, unless that is done. Requests from the threads of a member stop that
     * member, and all others still reach the host's procedure.
     */
    @SuppressWarnings("unchecked")
    static void interceptExits() {
        var current = (Consumer<Integer>) Internals.get(ServiceUtils.class, "systemExitProcedure", null);
        if (!(current instanceof ExitFilter)) {
            ServiceUtils.setSystemExitProcedure(new ExitFilter(current));
        }
    }

    /** ZooKeeper asked to exit the JVM. */
    @SuppressWarnings("serial")
    static final class ExitRequest extends Error {
        private final int code;

        ExitRequest(int code) {
            super("ZooKeeper met a fatal error: exitCode=" + code);
            this.code = code;
        }

        int code() {
            return code;
        }
    }

    /** The exit procedure while a member runs. */
    private record ExitFilter(Consumer<Integer> ofHost) implements Consumer<Integer> {
        @Override
        public void accept(Integer code) {
            if (Thread.currentThread().getThreadGroup() instanceof MemberThreads member) {
                Error fatal = new ExitRequest(code);
                member.report(fatal);
                // The caller does not expect a return, and could continue with inconsistent data.
                throw fatal;
            }
            ofHost.accept(code);
        }
    }

    Thread newThread(Runnable task) {
        Runner.Constructor inGroup = Thread::new;
        return new Runner(getName(), (callers, body, name) -> inGroup.create(this, body, name)).newThread(task);
    }

    @Override
    public void uncaughtException(Thread thread, Throwable thrown) {
        report(thrown);
    }

    /** Fails the member, unless the calling thread belongs to a peer that was told to stop. */
    void report(Throwable thrown) {
        if (isStopping || ofEarlierPeers.contains(Thread.currentThread())) {
            LOG.debug("a thread of a stopped ZooKeeper server failed", thrown);
        } else {
            onFailure.accept(thrown);
        }
    }

    /** Call before a peer starts. The threads of the previous one may still be ending. */
    void beforeStart() {
        ofEarlierPeers = threads();
        isStopping = false;
    }

    /** Call before a peer is stopped. ZooKeeper then clears state, such as the vote, that its threads still use. */
    void beforeStop() {
        isStopping = true;
    }

    /**
     * Wakes the senders and receivers of a stopped server. Those of the election check their stop flag only every three
     * seconds, and those of a leader can miss their stop signal.
     */
    void wake() {
        for (Thread thread : threads()) {
            // ZooKeeper 3.8 does not stop this thread of a follower.
            if (thread instanceof SyncRequestProcessor leaked) {
                leaked.shutdown();
            }
        }
        threads().stream()
                .filter(thread -> thread.getName().matches("(Worker)?(Sender|Receiver)\\b.*"))
                .forEach(Thread::interrupt);
    }

    /** Waits for all threads but the calling one, and returns the names of those that remain. */
    List<String> awaitEnd() {
        Uninterruptibly.await(END_WAIT, (left, unit) -> {
            long deadlineNs = nanoClock.getAsLong() + unit.toNanos(left);
            // A thread may start another one as it ends.
            List<Thread> alive = threads();
            for (; !alive.isEmpty() && deadlineNs - nanoClock.getAsLong() > 0; alive = threads()) {
                TimeUnit.NANOSECONDS.timedJoin(alive.get(0), deadlineNs - nanoClock.getAsLong());
            }
            return alive.isEmpty();
        });
        return threads().stream().map(Thread::getName).toList();
    }

    /** Drops the reference to the member, because JDK 17 keeps a group reachable from its parent. */
    void release() {
        onFailure = thrown -> {};
        ofEarlierPeers = List.of();
    }

    private List<Thread> threads() {
        Thread[] found = new Thread[activeCount() * 2 + 16];
        return Arrays.stream(found, 0, enumerate(found))
                .filter(thread -> !thread.equals(Thread.currentThread()))
                .toList();
    }
}
