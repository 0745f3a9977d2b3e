package io.tidemark.testing;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Runs scenarios in a JVM whose virtual threads share one carrier, so that a call which keeps that carrier while it
 * waits stops all of them. The sources compile with JDK 17, which has no virtual threads.
 */
public final class VirtualThreads {
    private static final int THREADS = 32;
    private static final long PAUSE_NS = 2_000_000;
    private static final int ROUNDS = Integer.getInteger("tidemark.virtual.rounds", 5);

    /** A call of the product. */
    @FunctionalInterface
    public interface Call {
        void run() throws Exception;
    }

    private VirtualThreads() {}

    /** Runs the static methods {@code should...(Path)} of a class in a new JVM, each with an empty directory. */
    public static void runScenarios(Class<?> scenarios, Path directory) throws IOException, InterruptedException {
        runScenarios(scenarios, directory, 0);
    }

    /** Like {@link #runScenarios(Class, Path)}. The JDK may add spare carriers during calls that it knows to block. */
    public static void runScenarios(Class<?> scenarios, Path directory, int spareCarriers)
            throws IOException, InterruptedException {
        String own = Runtime.version().feature() >= 21 ? System.getProperty("java.home") : "JDK-21-or-newer";
        String home = System.getProperty("tidemark.virtual.jdk", System.getProperty("tidemark.host.jdk", own));
        Path java = OptionalProgram.require(
                home + "/bin/java", "to test virtual threads, give a JDK's directory in -Dtidemark.virtual.jdk=DIR");
        Path output = directory.resolve("output.txt");
        Process process = new ProcessBuilder(
                        java.toString(),
                        "-Djdk.virtualThreadScheduler.parallelism=1",
                        "-Djdk.virtualThreadScheduler.maxPoolSize=" + (1 + spareCarriers),
                        "-Dtest.deadline.seconds=" + DEADLINE.toSeconds(),
                        "-Dtidemark.virtual.rounds=" + (Boolean.getBoolean("tidemark.long") ? 10 * ROUNDS : ROUNDS),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Xmx512m",
                        "-ea",
                        "-cp",
                        System.getProperty("java.class.path"),
                        VirtualThreads.class.getName(),
                        scenarios.getName(),
                        directory.toString(),
                        "should")
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            boolean hasEnded = process.waitFor(2 * DEADLINE.toSeconds(), TimeUnit.SECONDS);
            assertEquals(0, hasEnded ? process.exitValue() : -1, Files.readString(output));
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }

    /** The arguments are the class, a directory, and the start of the scenarios' names. */
    public static void main(String[] args) throws ClassNotFoundException {
        List<Method> scenarios = Stream.of(Class.forName(args[0]).getDeclaredMethods())
                .filter(method -> method.getName().startsWith(args[2]))
                .sorted(Comparator.comparing(Method::getName))
                .toList();
        assertFalse(scenarios.isEmpty());
        for (Method scenario : scenarios) {
            System.out.println("scenario " + scenario.getName());
            scenario.setAccessible(true);
            // Its cleanup may hang too, so the failure of a wait ends the JVM at once.
            try {
                scenario.invoke(null, Files.createDirectory(Path.of(args[1], scenario.getName())));
            } catch (IOException | ReflectiveOperationException e) {
                throw halt(e);
            }
        }
        Runtime.getRuntime().halt(0);
    }

    /** Prints the failure, and the stacks of the carrier and the other platform threads. */
    private static AssertionError halt(Throwable failure) {
        failure.printStackTrace(System.out);
        Thread.getAllStackTraces().forEach((thread, stack) -> System.out.println(thread + " " + List.of(stack)));
        Runtime.getRuntime().halt(1);
        return new AssertionError(failure);
    }

    /** Returns an executor that starts a virtual thread for each task. */
    public static ExecutorService executor() {
        try {
            return (ExecutorService)
                    Executors.class.getMethod("newVirtualThreadPerTaskExecutor").invoke(null);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("this JDK has no virtual threads", e);
        }
    }

    /** Starts a call on a virtual thread, and returns once an unrelated virtual thread has run after it. */
    public static Future<?> start(Call call) {
        Future<?> started = executor().submit(() -> {
            call.run();
            return true;
        });
        get(() -> true);
        return started;
    }

    /** Like {@link #start}, for a thread that is interrupted already and must stay so. */
    public static Future<?> startInterrupted(Call call) {
        return start(() -> {
            Thread.currentThread().interrupt();
            call.run();
            assertTrue(Thread.currentThread().isInterrupted(), "the call has cleared the interrupt flag");
        });
    }

    /** Returns the result of a task on a virtual thread. */
    public static <T> T get(Callable<T> task) {
        return await(executor().submit(task));
    }

    /** Runs a call on a virtual thread, and waits for it. */
    public static void run(Call call) {
        await(start(call));
    }

    /** Returns the result, or ends the JVM after a failure or the deadline. */
    public static <T> T await(Future<T> future) {
        try {
            return future.get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
        } catch (Exception e) {
            throw halt(e);
        }
    }

    /**
     * Repeats the calls on many virtual threads, and cancels them with {@code shutdownNow}, in several rounds. Each
     * thread makes one more call after its interrupt. A call may throw only once its thread is interrupted, and must
     * then throw {@link InterruptedException} or keep the flag.
     */
    public static void repeatAndCancel(Call... calls) {
        for (int round = 0; round < ROUNDS; round++) {
            ExecutorService requests = executor();
            CountDownLatch called = new CountDownLatch(THREADS);
            List<Future<?>> threads = new ArrayList<>();
            for (int i = 0; i < THREADS; i++) {
                Call call = calls[i % calls.length];
                threads.add(requests.submit(() -> repeat(call, called)));
            }
            get(() -> called.await(DEADLINE.toSeconds(), TimeUnit.SECONDS));
            requests.shutdownNow();
            threads.forEach(VirtualThreads::await);
            assertEquals(0, called.getCount(), "some calls ended only by their interrupt");
        }
    }

    private static void repeat(Call call, CountDownLatch called) {
        attempt(call);
        called.countDown();
        while (!Thread.currentThread().isInterrupted()) {
            // A call that never waits would keep the carrier, and a yield does not let every other thread run.
            LockSupport.parkNanos(PAUSE_NS);
            attempt(call);
        }
        attempt(call);
        assertTrue(Thread.currentThread().isInterrupted(), "the call has cleared the interrupt flag");
    }

    private static void attempt(Call call) {
        try {
            call.run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Exception e) {
            if (!Thread.currentThread().isInterrupted()) {
                throw halt(e);
            }
        }
    }
}
