package io.tidemark.sim;

import io.tidemark.coordination.local.LocalFaults;
import java.util.List;
import java.util.SplittableRandom;

/** Coordination faults: outages, expired sessions, and lost or delayed requests, replies and watch events. */
final class CoordinationFaults implements FaultFamily {
    private final SimCluster cluster;
    private final Nemesis nemesis;
    private final SplittableRandom random;

    CoordinationFaults(SimCluster cluster, Nemesis nemesis) {
        this.cluster = cluster;
        this.nemesis = nemesis;
        this.random = new SplittableRandom(nemesis.seed() ^ 0x5eed0005L);
    }

    /** Once a live move has started, a fault affects either store or both. */
    private List<SimStore> storesOf(Fault fault) {
        SimStore usable = cluster.store();
        int choice = cluster.commands().isEmpty() ? 0 : fault.number() / 3 % 3;
        return choice == 2 ? cluster.stores() : List.of(choice == 0 ? usable : cluster.otherThan(usable));
    }

    @Override
    public boolean inject(Fault fault, SimBroker broker) {
        SimBroker.BrokerProcess process = broker.process();
        if (process == null || process.isPaused()) {
            return false;
        }
        List<SimStore> stores = storesOf(fault);
        switch (fault.kind()) {
            case COORDINATION_DOWN, COORDINATION_SILENT -> {
                count(MoveRules.OUTAGE, stores);
                lose(process, process.links, fault, fault.kind() == Fault.Kind.COORDINATION_DOWN);
                nemesis.reached("coordination lost by one");
            }
            case COORDINATION_ALL_DOWN -> {
                count(MoveRules.OUTAGE, stores);
                loseEverywhere(fault);
                nemesis.reached("coordination lost by all");
            }
            case EXPIRE -> {
                count(MoveRules.EXPIRY, stores);
                cluster.oracle().logs().onSessionsEnded();
                stores.forEach(this::expireSome);
                nemesis.reached("session expired by the service");
            }
            case KEEP_SESSIONS -> {
                long halfNs = cluster.world().parameters().sessionTtlMs() * 500_000L;
                for (long inNs = 0; inNs <= fault.durationNs(); inNs += halfNs) {
                    nemesis.later(
                            inNs, () -> stores.forEach(store -> store.faults().extendSessions()));
                }
                nemesis.reached("sessions outlived their timeout");
            }
            default -> {
                List<SimCoordination> clients = process.links.to(stores);
                clients.forEach(client -> disturb(fault, client));
                return !clients.isEmpty();
            }
        }
        return true;
    }

    private void count(String fault, List<SimStore> stores) {
        stores.forEach(store -> cluster.oracle().moves().onFault(fault, store));
    }

    private void expireSome(SimStore store) {
        // Session ids are sequential.
        for (long session = 1; session < 200; session++) {
            if (random.nextInt(3) == 0) {
                store.faults().expireSession(session);
            }
        }
    }

    private void disturb(Fault fault, SimCoordination client) {
        int nth = 1 + fault.number() % 3;
        SimScheduler scheduler = cluster.world().scheduler();
        switch (fault.kind()) {
            case LOSE_REQUEST -> {
                client.inject((faults, inner) -> faults.dropRequest(inner, nth));
                nemesis.reached("coordination request lost");
            }
            case LOSE_WRITE_REPLY -> {
                client.loseReplies(nth);
                nemesis.reached("reply to a write lost");
            }
            case LOSE_REPLY -> {
                client.inject((faults, inner) -> faults.dropReply(inner, nth));
                nemesis.reached("coordination reply lost");
            }
            case DELAY_REQUEST -> {
                client.inject((faults, inner) -> faults.delayRequest(inner, nth));
                scheduler.after(fault.durationNs(), client::deliverDelayed);
                nemesis.reached("coordination request applied late");
            }
            case HOLD_WATCHES -> {
                client.inject(LocalFaults::holdDeliveries);
                scheduler.after(fault.durationNs(), () -> client.inject(LocalFaults::releaseDeliveries));
            }
            default -> {
                client.inject(LocalFaults::forceResync);
                nemesis.reached("watch resynchronized");
            }
        }
    }

    private void loseEverywhere(Fault fault) {
        for (SimBroker broker : cluster.brokers()) {
            boolean isNoticed = random.nextBoolean();
            SimBroker.BrokerProcess process = broker.process();
            if (process != null && !process.isPaused()) {
                lose(process, process.links, fault, isNoticed);
            }
        }
        cluster.commands().stream()
                .filter(MoveCommand::isRunning)
                .forEach(command -> lose(command, command.links, fault, random.nextBoolean()));
    }

    private void lose(SimProcess process, SimLinks links, Fault fault, boolean isNoticed) {
        List<SimStore> stores = storesOf(fault);
        links.cut(stores, isNoticed);
        cluster.world().scheduler().after(fault.durationNs(), () -> {
            // The end of a broker's pause ends its outages.
            if (!process.isDead() && (!process.isPaused() || process instanceof MoveCommand)) {
                links.heal(stores);
            }
        });
    }
}
