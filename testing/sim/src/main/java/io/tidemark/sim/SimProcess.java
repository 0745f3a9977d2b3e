package io.tidemark.sim;

import io.tidemark.client.ClientConfig;
import io.tidemark.client.internal.SteppedClient;
import io.tidemark.transport.Frame;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.agrona.concurrent.Agent;
import org.jspecify.annotations.Nullable;

/**
 * A simulated process, whose agents are stepped one at a time. It is running, paused or dead; the actions of a dead
 * process are dropped.
 */
class SimProcess {
    private static final long IDLE_MAX_NS = 100_000_000L;

    final SimWorld world;
    final SimMachine machine;
    final String name;
    /** Whether its messages carry unknown fields. */
    final boolean isOfLaterVersion;

    private final List<SimAgent> agents = new ArrayList<>();
    /** Actions that became due during a pause, in order. */
    private final List<Runnable> held = new ArrayList<>();

    private boolean dead;
    private long pausedUntilNs;
    /** The agent that is being stepped. */
    @Nullable
    SimAgent current;

    SimProcess(SimWorld world, SimMachine machine, String name) {
        this.world = world;
        this.machine = machine;
        this.name = name;
        this.isOfLaterVersion =
                world.parameters().upgraded() && world.versions().nextBoolean();
    }

    boolean isDead() {
        return dead;
    }

    boolean isPaused() {
        return world.scheduler().nowNs() < pausedUntilNs;
    }

    /** Pauses the whole process, like a long garbage collection. */
    void pause(long forNs) {
        pausedUntilNs = Math.max(pausedUntilNs, world.scheduler().nowNs() + forNs);
    }

    void resume() {
        pausedUntilNs = 0;
        agents.forEach(agent -> agent.stalledUntilNs = 0);
        List<Runnable> came = List.copyOf(held);
        came.forEach(Runnable::run);
        wakeAll();
    }

    void stall(int number, long forNs) {
        agents.get(number % agents.size()).stall(forNs);
    }

    /** Returns the number of fsyncs on this process's disk. */
    long fsyncs() {
        return 0;
    }

    /** Returns how many slow fsyncs an agent has waited for. */
    final long diskProgress(Object worker) {
        for (SimAgent each : agents) {
            if (each.agent == worker) {
                return each.fsyncsDone;
            }
        }
        return 0;
    }

    void die() {
        dead = true;
    }

    /** Schedules an action. It is deferred during a pause, and dropped if the process dies. */
    void run(long delayNs, Runnable action) {
        world.scheduler().after(delayNs, () -> {
            if (dead) {
                return;
            }
            if (isPaused()) {
                hold(action);
                return;
            }
            action.run();
            wakeAll();
        });
    }

    private void hold(Runnable action) {
        Runnable once = new Runnable() {
            @Override
            public void run() {
                if (held.remove(this)) {
                    action.run();
                }
            }
        };
        held.add(once);
        run(pausedUntilNs - world.scheduler().nowNs(), once);
    }

    final SimAgent add(Agent agent, Runnable park) {
        SimAgent added = new SimAgent(agent, park);
        agents.add(added);
        return added;
    }

    /** Starts a client that knows every broker's address, as an agent of this process. */
    final SteppedClient startClient(SimCluster cluster) {
        SteppedClient client = new SteppedClient(
                String.join(
                        ",", cluster.brokers().stream().map(SimBroker::address).toList()),
                ClientConfig.builder()
                        .prefetchBytes(64 << 20)
                        .connectTimeout(Duration.ofSeconds(2))
                        .requestTimeout(Duration.ofSeconds(5))
                        .build(),
                cluster.network().factory(this),
                world.nanoClock(machine),
                world.epochClock(machine));
        add(client.agent(), client::park).start();
        return client;
    }

    void wakeAll() {
        for (int i = 0; i < agents.size(); i++) {
            agents.get(i).wake();
        }
    }

    /** Handles an exception from a step; by default it is a violation. */
    void onThrown(SimAgent agent, Throwable thrown) {
        throw new SimViolation("R-02", "an agent of " + name + " threw: " + thrown, thrown);
    }

    void onStepped(SimAgent agent, int work) {}

    /**
     * Called when another process reads a frame that this one has sent, even if this one is dead. Returns false to drop
     * the frame.
     *
     * @param isClosed whether this process has closed the connection meanwhile
     */
    boolean onArrival(Frame frame, boolean isClosed) {
        return true;
    }

    /** One agent of the process. */
    final class SimAgent {
        final Agent agent;
        /** Adds to the delay of each step. */
        LongSupplier lateNs = () -> 0;

        private final Runnable park;
        private long plannedNs = Long.MAX_VALUE;
        private long parkNs;
        private long stalledUntilNs;
        private long fsyncsLeft;
        private long fsyncsDone;
        private boolean isParked;
        private boolean stopped;

        private SimAgent(Agent agent, Runnable park) {
            this.agent = agent;
            this.park = park;
        }

        SimProcess process() {
            return SimProcess.this;
        }

        /** Called by the idle strategy instead of parking. */
        void parked(long timeoutNs) {
            parkNs = Math.min(parkNs, timeoutNs);
        }

        void start() {
            within(agent::onStart);
            wake();
        }

        void stop() {
            if (!stopped) {
                stopped = true;
                within(agent::onClose);
            }
        }

        /** Stalls only this agent, like a slow page fault (F09, F18). */
        void stall(long forNs) {
            stalledUntilNs = world.scheduler().nowNs() + forNs;
        }

        void wake() {
            plan(world.stepDelayNs(machine) + lateNs.getAsLong());
        }

        private void plan(long delayNs) {
            long atNs = world.scheduler().nowNs() + delayNs;
            if (atNs < plannedNs && !stopped && !dead) {
                plannedNs = atNs;
                world.scheduler().at(atNs, () -> step(atNs));
            }
        }

        private void step(long atNs) {
            if (dead || stopped || plannedNs != atNs) {
                return;
            }
            plannedNs = Long.MAX_VALUE;
            if (fsyncsLeft > 0) {
                return;
            }
            if (isPaused()) {
                plan(pausedUntilNs - world.scheduler().nowNs());
                return;
            }
            if (atNs < stalledUntilNs) {
                plan(stalledUntilNs - atNs);
                return;
            }
            if (isParked) {
                isParked = false;
                world.countWakeUp();
            }
            int[] work = new int[1];
            long fsyncsBefore = fsyncs();
            within(() -> work[0] = doWork());
            if (machine.fsyncNs > 0 && fsyncs() > fsyncsBefore) {
                fsyncsLeft = fsyncs() - fsyncsBefore;
                awaitFsync();
            }
            if (dead || stopped) {
                return;
            }
            onStepped(this, work[0]);
            if (dead || stopped) {
                return;
            }
            if (work[0] > 0) {
                // Other agents wake only through the production wake-up paths.
                wake();
                return;
            }
            parkNs = IDLE_MAX_NS;
            within(park);
            isParked = true;
            plan(Math.max(world.stepDelayNs(machine), parkNs));
        }

        private void awaitFsync() {
            world.scheduler().after(machine.fsyncNs, () -> {
                fsyncsDone++;
                if (--fsyncsLeft > 0) {
                    awaitFsync();
                } else {
                    wake();
                }
            });
        }

        private int doWork() {
            try {
                return agent.doWork();
            } catch (SimViolation violation) {
                throw violation;
            } catch (Exception | InternalError thrown) {
                onThrown(this, thrown);
                return 1;
            }
        }

        /** Runs an action as this agent, for the ownership checks. */
        private void within(Runnable action) {
            SimAgent before = current;
            current = this;
            SimAgent worldBefore = world.enter(this);
            try {
                action.run();
            } finally {
                current = before;
                world.enter(worldBefore);
            }
        }
    }
}
