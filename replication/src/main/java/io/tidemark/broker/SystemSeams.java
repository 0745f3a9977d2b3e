package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.fetch.FetchConfig;
import io.tidemark.log.LogStore;
import io.tidemark.pipeline.LaneLimits;
import io.tidemark.transport.NettyTransport;
import java.security.SecureRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;

/**
 * The one place of this module that makes threads and takes clocks and randomness from the machine; everything else has
 * them passed in.
 */
final class SystemSeams {
    private static final int LANES_MAX = 8;
    private static final int PROCESSORS_PER_LANE = 4;

    private SystemSeams() {}

    /**
     * The machine's monotonic clock.
     *
     * @return a clock
     */
    static NanoClock nanoClock() {
        return SystemNanoClock.INSTANCE;
    }

    /**
     * The machine's wall clock.
     *
     * @return a clock
     */
    static EpochClock epochClock() {
        return SystemEpochClock.INSTANCE;
    }

    /**
     * Randomness good enough for ids that must never meet.
     *
     * @return a generator of its own
     */
    static RandomGenerator random() {
        return new SecureRandom();
    }

    /**
     * How many lanes a broker has whose configuration does not say. Measured on two processors, a
     * second lane changes neither what a record costs nor the time to its acknowledgement: clients, followers and the
     * broker's other threads need processors too.
     *
     * @return one for every four processors, 1 to 8
     */
    static int lanesByProcessors() {
        return Math.max(1, Math.min(LANES_MAX, Runtime.getRuntime().availableProcessors() / PROCESSORS_PER_LANE));
    }

    /**
     * The surroundings of a broker on this machine: its clocks, its network, its file system, and the usual limits.
     *
     * @return the seams
     */
    static BrokerAgents.Seams ofBroker() {
        return new BrokerAgents.Seams(
                nanoClock(),
                epochClock(),
                random(),
                NettyTransport.factory(),
                LogStore::open,
                LaneLimits.defaults(),
                FetchConfig.defaults());
    }

    /**
     * Makes a daemon thread, so that a host which forgets to close a broker can end.
     *
     * @param name its name, with the broker's id
     * @param task what it runs
     * @return the thread, not started
     */
    static Thread newThread(String name, Runnable task) {
        Thread thread = NettyTransport.newThread(name, task);
        thread.setDaemon(true);
        return thread;
    }

    /**
     * Makes threads for a number of tasks.
     *
     * @param name of each, before its number
     * @param count most threads
     * @return the threads, which begin with the first tasks; the caller shuts them down
     */
    static ExecutorService newThreads(String name, int count) {
        AtomicInteger number = new AtomicInteger();
        return Executors.newFixedThreadPool(count, task -> newThread(name + "-" + number.getAndIncrement(), task));
    }
}
