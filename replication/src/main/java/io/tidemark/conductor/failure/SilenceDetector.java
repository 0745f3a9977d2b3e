package io.tidemark.conductor.failure;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.Replica;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Suspects brokers that stop replying to heartbeats (R13a). A process is <i>unheard</i> if its {@link SilenceTimer} has
 * expired here, and <i>suspected</i> if it is unheard by two brokers. Only a broker that hears a majority suspects
 * others or is a witness, so two sides of a network partition do not depose each other.
 *
 * <p>A suspicion ends with its evidence. It only triggers conditional writes that are safe at any time.
 */
public final class SilenceDetector {
    private static final int HEARTBEATS_PER_LIMIT = 5;
    private static final int WITNESSES_MIN = 2;

    private static final long READ_PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(16);

    private final PeerContext context;
    private final long limitNs;
    private final long intervalNs;
    private final Events events;
    private final MessageWriter writer = new MessageWriter();
    private final MessageReader reader = new MessageReader();
    private final Map<Replica, Heartbeat> heartbeats =
            new TreeMap<>(Comparator.comparingInt(Replica::broker).thenComparingLong(Replica::incarnation));
    /** The suspected processes that the lanes have been told to remove. */
    private final Set<Replica> removed = new HashSet<>();

    private long tickNs;
    private long cutOffNs;
    private long readAtNs;

    /** Receives suspicions. */
    public interface Events {
        void suspected(Replica process, List<Replica> witnesses);

        /** A process that is still registered is not suspected any more. */
        void cleared(Replica process);

        /** This broker does not hear a suspected process either, so its leaders must not wait for that follower. */
        void removeFollower(Replica process);

        /** The suspected or unreachable processes in the cluster view have changed. */
        void peersChanged();

        /** The controller's updates may not arrive, so the partition states must be read from the store. */
        void readStates();
    }

    /** Creates a detector, which does nothing if {@code limitNs} is 0. */
    public SilenceDetector(PeerContext context, long limitNs, Events events, long nowNs) {
        this.context = context;
        this.limitNs = limitNs;
        this.intervalNs = limitNs / HEARTBEATS_PER_LIMIT;
        this.events = events;
        this.tickNs = nowNs;
    }

    /** Returns how long the conductor may park. */
    public long parkMaxNs() {
        return heartbeats.isEmpty() ? Long.MAX_VALUE : intervalNs / 2;
    }

    public void tick(long nowNs) {
        if (limitNs == 0 || nowNs - tickNs < intervalNs / 4) {
            return;
        }
        // A pause of this broker is not silence of the others.
        long elapsedNs = Math.min(nowNs - tickNs, intervalNs);
        tickNs = nowNs;
        Map<Integer, BrokerRegistration> peers = context.peers();
        connect(peers);
        List<Replica> unheard = new ArrayList<>();
        heartbeats.forEach((process, heartbeat) -> {
            heartbeat.tick(elapsedNs, intervalNs);
            if (heartbeat.isSilent()) {
                unheard.add(process);
            }
        });
        boolean hearsMajority = 2 * unheard.size() < peers.size() + 1;
        context.view().unheard(hearsMajority ? unheard : List.of());
        suspect(hearsMajority, peers, nowNs);
        readIfCutOff(unheard, peers, elapsedNs);
    }

    private void connect(Map<Integer, BrokerRegistration> peers) {
        for (Replica process : List.copyOf(heartbeats.keySet())) {
            if (!PeerContext.isRegistered(process, peers)) {
                Objects.requireNonNull(heartbeats.remove(process)).close();
            }
        }
        for (BrokerRegistration peer : peers.values()) {
            heartbeats.computeIfAbsent(
                    PeerContext.processOf(peer),
                    process -> new Heartbeat(
                            peer,
                            context.transport(),
                            context.handshakes(),
                            writer,
                            reader,
                            new SilenceTimer(limitNs)));
        }
    }

    private void suspect(boolean hearsMajority, Map<Integer, BrokerRegistration> peers, long nowNs) {
        Set<Replica> before = context.view().suspected();
        Set<Replica> suspected = new HashSet<>();
        heartbeats.forEach((process, heartbeat) -> {
            List<Replica> others = witnessesOf(process);
            List<Replica> witnesses = new ArrayList<>(others);
            if (heartbeat.isSilent()) {
                witnesses.add(context.self());
            }
            if (!hearsMajority || witnesses.size() < WITNESSES_MIN) {
                if (before.contains(process)) {
                    events.cleared(process);
                }
                return;
            }
            suspected.add(process);
            if (!before.contains(process)) {
                events.suspected(process, witnesses);
            }
            if (heartbeat.isSilent() && removed.add(process)) {
                events.removeFollower(process);
            }
            if (mayBeController(process, peers)) {
                context.eviction().evict(process, Set.copyOf(others), nowNs);
            }
        });
        removed.retainAll(suspected);
        if (!suspected.equals(before)) {
            context.view().suspected(suspected);
            events.peersChanged();
        }
    }

    private List<Replica> witnessesOf(Replica process) {
        List<Replica> witnesses = new ArrayList<>();
        heartbeats.forEach((peer, heartbeat) -> {
            if (heartbeat.isWitnessOf(process)) {
                witnesses.add(peer);
            }
        });
        return witnesses;
    }

    /**
     * If the known controller is no longer registered, any peer may be its successor. Suppose that broker 1 has left,
     * and that broker 2 wins the election while it reaches only the store. It cannot announce itself, so the others
     * would never evict it. The eviction reads the key, and deletes it only if that process holds it.
     */
    private boolean mayBeController(Replica process, Map<Integer, BrokerRegistration> peers) {
        int controller = context.view().controllerBroker();
        return controller == process.broker()
                || (controller != context.self().broker() && !peers.containsKey(controller));
    }

    /** A broker that may have been replaced must find out, or it keeps acknowledging acks LEADER. */
    private void readIfCutOff(List<Replica> unheard, Map<Integer, BrokerRegistration> peers, long elapsedNs) {
        boolean isCutOff = unheard.stream().anyMatch(process -> mayBeController(process, peers))
                || (!peers.isEmpty() && witnessesOf(context.self()).size() >= WITNESSES_MIN);
        if (!isCutOff) {
            cutOffNs = 0;
            readAtNs = limitNs;
            return;
        }
        cutOffNs += elapsedNs;
        if (cutOffNs >= readAtNs) {
            readAtNs = cutOffNs + Math.min(cutOffNs, READ_PAUSE_MAX_NS);
            events.readStates();
        }
    }
}
