package io.tidemark.sim;

import io.tidemark.coordination.Coordination;
import java.util.ArrayList;
import java.util.List;

/**
 * Processes that die, stand still, are stopped or slow, and machines that lose power. A power failure is left out where
 * what is promised would not hold any more: it needs a member of the ISR that keeps everything, or copies that are
 * forced.
 */
final class ProcessFaults implements FaultFamily {
    private static final long TAIL_NS = 200_000_000L;
    private static final double[] CLOCK_RATES = {0.25, 0.5, 2, 4};

    private final SimCluster cluster;
    private final Nemesis nemesis;

    ProcessFaults(SimCluster cluster, Nemesis nemesis) {
        this.cluster = cluster;
        this.nemesis = nemesis;
    }

    @Override
    public boolean strike(Fault fault, SimBroker broker) {
        if (fault.kind() != Fault.Kind.KILL_LEADER) {
            return end(fault, broker);
        }
        SimBroker leader = leader(fault, broker);
        return fault.number() % 2 == 0 ? endWithTail(fault, leader) : end(fault, leader);
    }

    /** Another replica does not get the leader's last records; soon after the leader is killed, and maybe the next. */
    private boolean endWithTail(Fault fault, SimBroker leader) {
        SimBroker.BrokerProcess life = leader.life();
        PartitionModel model = model(fault);
        SeenRecord record = model.record;
        if (life == null || record == null) {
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
            if (leader.life() == life) {
                end(fault, leader);
            }
        });
        if (fault.number() % 4 == 0) {
            Fault next = new Fault(
                    fault.atNs(), fault.kind(), fault.broker(), fault.other(), fault.durationNs(), fault.number() + 2);
            nemesis.later(TAIL_NS + cluster.world().knobs().sessionTtlMs() * 1_500_000L, () -> nemesis.strike(next));
        }
        return true;
    }

    private PartitionModel model(Fault fault) {
        return cluster.oracle().model(fault.number() % cluster.world().knobs().partitions());
    }

    /** Who leads some partition, or else the broker that was drawn. */
    private SimBroker leader(Fault fault, SimBroker other) {
        SeenRecord record = model(fault).record;
        return record == null || record.leader().broker() < 0
                ? other
                : cluster.broker(record.leader().broker());
    }

    private boolean end(Fault fault, SimBroker broker) {
        SimBroker.BrokerProcess life = broker.life();
        if (life == null) {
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
                nemesis.reached("broker crashed at a call of its disk");
                restartLater(broker, fault.durationNs());
            }
            case POWER -> {
                if (cluster.world().knobs().fsynced() || cluster.world().knobs().lossy()) {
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
                nemesis.reached("a part of what was not forced was left");
            }
            case STALL -> {
                life.stall(fault.number(), fault.durationNs());
                nemesis.reached("agent stood still alone");
            }
            case PAUSE -> pause(broker, life, fault.durationNs());
            case LONG_PAUSE -> {
                pause(broker, life, cluster.world().knobs().sessionTtlMs() * 10_000_000L);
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
                // A broker whose clock is slow takes its session for valid when it is over.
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
        powerFail(broker, forNs, SimBroker.THE_WORST);
    }

    private void powerFail(SimBroker broker, long forNs, int image) {
        cluster.oracle().onPowerLost(broker);
        broker.powerFail(image);
        cluster.oracle().onDied(broker);
        nemesis.reached("power failed");
        restartLater(broker, forNs);
    }

    /** Where copies are forced, or may be lost, any machine may lose power, and often all do at once. */
    private boolean powerFailAnywhere(Fault fault, SimBroker broker) {
        if (fault.number() % 2 == 0) {
            powerFail(broker, fault.durationNs());
            return true;
        }
        for (SimBroker each : cluster.brokers()) {
            if (each.isRunning()) {
                powerFail(each, fault.durationNs() + each.id * 10_000_000L);
            }
        }
        nemesis.reached("power failed everywhere at once");
        return true;
    }

    /** Ends a process at this moment. */
    void kill(SimBroker broker) {
        broker.kill();
        cluster.oracle().onDied(broker);
    }

    private void pause(SimBroker broker, SimBroker.BrokerProcess life, long forNs) {
        if (forNs > cluster.world().knobs().sessionTtlMs() * 1_000_000L) {
            nemesis.reached("broker paused beyond its session");
        }
        life.pause(forNs);
        Coordination client = life.coordination.inner();
        // Renewals are the process's own: none goes out while it stands still.
        cluster.store().faults().partition(client);
        cluster.world().scheduler().after(forNs, () -> {
            // Another pause may be longer.
            if (broker.life() == life && !life.isPaused()) {
                cluster.store().faults().heal(client);
                life.wakeAll();
            }
        });
    }

    /** Starts a broker after a while, and again until it does start. */
    void restartLater(SimBroker broker, long delayNs) {
        if (delayNs < cluster.world().knobs().sessionTtlMs() * 1_000_000L) {
            nemesis.reached("restarted within its session");
        }
        nemesis.later(delayNs, () -> start(broker));
    }

    private void start(SimBroker broker) {
        if (!nemesis.isHealed()) {
            startWhenFree(broker);
        }
    }

    /** Starts a broker; one with another folder than before only when its id is free, as it would be told to. */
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
