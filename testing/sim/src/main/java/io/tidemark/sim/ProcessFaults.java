package io.tidemark.sim;

import java.util.ArrayList;
import java.util.List;

/**
 * Process and machine faults: crashes, pauses, shutdowns, clock errors and power failures. Unless the run is lossy or
 * the topic is FSYNCED, power fails only if an intact ISR member remains.
 */
final class ProcessFaults implements FaultFamily {
    /** How much later one broker returns from a power failure if a majority can continue without it. */
    private static final long LATE_NS = 9_000_000_000L;

    private static final long TAIL_NS = 200_000_000L;
    private static final double[] CLOCK_RATES = {0.25, 0.5, 2, 4};

    private final SimCluster cluster;
    private final Nemesis nemesis;

    ProcessFaults(SimCluster cluster, Nemesis nemesis) {
        this.cluster = cluster;
        this.nemesis = nemesis;
    }

    @Override
    public boolean inject(Fault fault, SimBroker broker) {
        if (fault.kind() != Fault.Kind.KILL_LEADER) {
            return end(fault, broker);
        }
        SimBroker leader = leader(fault, broker);
        return fault.number() % 2 == 0 ? endWithTail(fault, leader) : end(fault, leader);
    }

    /** Withholds the leader's last records from a replica, then kills the leader and sometimes its successor. */
    private boolean endWithTail(Fault fault, SimBroker leader) {
        SimBroker.BrokerProcess process = leader.process();
        PartitionModel model = model(fault);
        SeenRecord record = model.record;
        if (process == null || record == null) {
            return false;
        }
        List<Integer> others = new ArrayList<>(record.assignment());
        others.remove((Integer) leader.id);
        if (others.isEmpty()) {
            return end(fault, leader);
        }
        String from = leader.machine.host;
        String to = cluster.broker(others.get(fault.number() / 2 % others.size())).machine.host;
        cluster.network().cut(from, to);
        nemesis.later(TAIL_NS + fault.durationNs(), () -> cluster.network().heal(from, to));
        nemesis.later(TAIL_NS, () -> {
            if (leader.process() == process) {
                end(fault, leader);
            }
        });
        if (fault.number() % 4 == 0) {
            Fault next = new Fault(
                    fault.atNs(), fault.kind(), fault.broker(), fault.other(), fault.durationNs(), fault.number() + 2);
            nemesis.later(
                    TAIL_NS + cluster.world().parameters().sessionTtlMs() * 1_500_000L, () -> nemesis.inject(next));
        }
        return true;
    }

    private PartitionModel model(Fault fault) {
        return cluster.oracle()
                .model(fault.number() % cluster.world().parameters().partitions());
    }

    /** Returns the leader of some partition, or {@code other} if there is none. */
    private SimBroker leader(Fault fault, SimBroker other) {
        SeenRecord record = model(fault).record;
        return record == null || record.leader().broker() < 0
                ? other
                : cluster.broker(record.leader().broker());
    }

    private boolean end(Fault fault, SimBroker broker) {
        SimBroker.BrokerProcess process = broker.process();
        if (process == null) {
            return false;
        }
        switch (fault.kind()) {
            case KILL, KILL_LEADER -> {
                kill(broker);
                nemesis.reached("broker killed");
                restartLater(broker, fault.durationNs());
            }
            case CRASH_IN_DISK_CALL -> {
                broker.disk().crashAt(1 + fault.number() % 40);
                nemesis.reached("broker crashed in a disk call");
                restartLater(broker, fault.durationNs());
            }
            case POWER -> {
                if (cluster.world().parameters().fsynced()
                        || cluster.world().parameters().lossy()) {
                    return powerFailAnywhere(fault, broker);
                }
                if (!nemesis.leavesIntactMember(broker)) {
                    return false;
                }
                powerFail(broker, fault.durationNs());
            }
            case POWER_TORN -> {
                if (!nemesis.leavesIntactMember(broker)) {
                    return false;
                }
                powerFail(broker, fault.durationNs(), fault.number());
                nemesis.reached("unflushed data partly survived");
            }
            case STALL -> {
                process.stall(fault.number(), fault.durationNs());
                nemesis.reached("single agent stalled");
            }
            case PAUSE -> pause(broker, process, fault.durationNs());
            case LONG_PAUSE -> {
                pause(broker, process, cluster.world().parameters().sessionTtlMs() * 10_000_000L);
                nemesis.reached("broker paused for long");
            }
            case STOP -> {
                nemesis.reached("broker stopped cleanly");
                broker.beginClose(() -> {
                    cluster.oracle().onDied(broker);
                    restartLater(broker, fault.durationNs());
                });
            }
            case CLOCK_RATE -> {
                // With a slow clock, a broker considers an expired session valid.
                cluster.oracle().logs().onSessionsEnded();
                broker.machine.rateClock(CLOCK_RATES[fault.number() % CLOCK_RATES.length], nowNs());
                nemesis.later(fault.durationNs(), () -> broker.machine.rateClock(1, nowNs()));
                nemesis.reached("monotonic clock far too fast or slow");
            }
            case SLOW_MACHINE -> {
                broker.machine.slowness = 50;
                nemesis.later(fault.durationNs(), () -> broker.machine.slowness = 1);
            }
            default -> {
                broker.machine.wallClockOffsetMs += (fault.number() - 500) * 86_400_000L;
                nemesis.reached("clock of a machine jumped");
            }
        }
        return true;
    }

    private long nowNs() {
        return cluster.world().scheduler().nowNs();
    }

    private void powerFail(SimBroker broker, long forNs) {
        powerFail(broker, forNs, SimBroker.LOSE_ALL_UNFLUSHED);
    }

    private void powerFail(SimBroker broker, long forNs, int image) {
        cluster.oracle().onPowerLost(broker);
        broker.powerFail(image);
        cluster.oracle().onDied(broker);
        nemesis.reached("power failed");
        restartLater(broker, forNs);
    }

    /** In FSYNCED or lossy runs, any machine may lose power, and often all do. */
    private boolean powerFailAnywhere(Fault fault, SimBroker broker) {
        if (fault.number() % 2 == 0) {
            powerFail(broker, fault.durationNs());
            return true;
        }
        for (SimBroker each : cluster.brokers()) {
            if (each.isRunning()) {
                long lateNs = cluster.hasMajorityRule && each == broker ? LATE_NS : 0;
                powerFail(each, fault.durationNs() + each.id * 10_000_000L + lateNs);
            }
        }
        nemesis.reached("power failed everywhere at once");
        return true;
    }

    void kill(SimBroker broker) {
        broker.kill();
        cluster.oracle().onDied(broker);
    }

    private void pause(SimBroker broker, SimBroker.BrokerProcess process, long forNs) {
        if (forNs > cluster.world().parameters().sessionTtlMs() * 1_000_000L) {
            nemesis.reached("broker paused beyond its session");
        }
        process.pause(forNs);
        // A paused process does not renew its session.
        process.links.cut(cluster.stores(), false);
        cluster.world().scheduler().after(forNs, () -> {
            // An overlapping pause may last longer.
            if (broker.process() == process && !process.isPaused()) {
                process.links.heal(cluster.stores());
                process.wakeAll();
            }
        });
    }

    /** Starts the broker after a delay, retrying until it succeeds. */
    void restartLater(SimBroker broker, long delayNs) {
        if (delayNs < cluster.world().parameters().sessionTtlMs() * 1_000_000L) {
            nemesis.reached("restarted within its session");
        }
        nemesis.later(delayNs, () -> start(broker));
    }

    private void start(SimBroker broker) {
        if (!nemesis.isHealed()) {
            startWhenFree(broker);
        }
    }

    /** Starts a broker. If its directory was replaced, first waits for the old registration to end. */
    void startWhenFree(SimBroker broker) {
        if (broker.isRunning()) {
            return;
        }
        boolean isFree =
                !broker.isDirectoryNew() || !cluster.oracle().registered().containsKey(broker.id);
        cluster.network().poweredOn(broker.machine);
        if (!isFree || !broker.start()) {
            cluster.world().scheduler().after(500_000_000L, () -> startWhenFree(broker));
        }
    }
}
