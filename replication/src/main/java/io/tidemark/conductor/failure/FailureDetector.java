package io.tidemark.conductor.failure;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.conductor.controller.ControllerDriver;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.Replica;
import io.tidemark.transport.Transport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Detects dead processes before their sessions expire. Local evidence is a lost connection followed by a failed {@link
 * PeerProbe}. {@link FailureConfirmations} collects the evidence of other brokers, and {@link Neighbours} ensures that
 * some have it.
 * <ul>
 * <li>Local evidence is enough for a leader to remove a follower from the ISR.
 * <li>With one more witness, the controller moves the leaderships.
 * <li>With one more witness, a dead controller's key is deleted. A false positive costs only an election.
 * </ul>
 *
 * <p>Memory is bounded by the number of brokers and {@link #WITNESS_REQUESTS_MAX}.
 */
public final class FailureDetector implements PeerProbe.Evidence {
    /** How long a witness request waits for this broker to detect the failure. */
    static final long WITNESS_WAIT_NS = TimeUnit.SECONDS.toNanos(2);

    /**
     * Evidence expires, because a firewall may have refused connections to a live process. Session expiry still detects
     * a real failure.
     */
    static final long EVIDENCE_NS = FailureConfirmations.ROUND_NS;

    static final int WITNESS_REQUESTS_MAX = 256;

    private final int brokerId;
    private final Handshakes handshakes;
    private final ClusterView view;
    private final ControllerDriver controller;
    private final Events events;
    private final ControllerEviction eviction;
    private final PeerProbe probe;
    private final FailureConfirmations confirmations;
    private final Neighbours neighbours;
    private final Map<Integer, Death> dead = new HashMap<>();
    /** The witnesses reported to the controller in {@link #reportedTerm}. */
    private final Map<Replica, Set<Replica>> reported = new HashMap<>();

    private final List<WitnessRequest> witnessRequests = new ArrayList<>();
    /** The last incarnation in which this broker was the controller, until its key has been looked for. */
    private long controllerIncarnation = Long.MAX_VALUE;

    private long reportedTerm = ControllerDriver.NO_TERM;
    private long nowNs;
    private boolean isClosed;

    private record Death(Replica process, long foundNs) {}

    private record WitnessRequest(Replica process, Consumer<Boolean> verdict, long endNs) {}

    /** Receives detected failures. */
    public interface Events {
        /** This incarnation of the broker, and every earlier one, is dead. */
        void peerDead(int broker, long incarnation);

        /** This broker deleted a dead controller's key. The witnesses exclude this broker. */
        void evicted(Replica controller, Set<Replica> witnesses);

        void attemptFailed(Throwable cause);
    }

    public FailureDetector(
            Transport transport,
            Handshakes handshakes,
            ClusterView view,
            ControllerDriver controller,
            ControllerEviction eviction,
            Events events) {
        this.brokerId = handshakes.brokerId();
        this.handshakes = handshakes;
        this.view = view;
        this.controller = controller;
        this.eviction = eviction;
        this.events = events;
        this.probe = new PeerProbe(transport, handshakes, view::lastAddress, this);
        this.confirmations = new FailureConfirmations(transport, handshakes);
        this.neighbours = new Neighbours(
                transport, handshakes, view, (broker, incarnation) -> connectionLost(broker, incarnation, nowNs));
    }

    /** A connection with a process broke, or could not be made although it is registered. */
    public void connectionLost(int broker, long incarnation, long now) {
        nowNs = now;
        if (!isClosed && broker != brokerId && !isDead(broker, incarnation)) {
            probe.connectionLost(broker, incarnation, now);
        }
    }

    /** Ignores lost connections from now on, because this broker is closing them itself. */
    public void close() {
        isClosed = true;
    }

    /**
     * Reports whether this broker detects the failure itself, now or within a short wait. A request never triggers a
     * probe: a broker without a connection to the process has no independent evidence.
     */
    public void confirmFailure(Replica process, Consumer<Boolean> verdict) {
        if (isDead(process.broker(), process.incarnation()) || witnessRequests.size() >= WITNESS_REQUESTS_MAX) {
            verdict.accept(isDead(process.broker(), process.incarnation()));
        } else {
            witnessRequests.add(new WitnessRequest(process, verdict, nowNs + WITNESS_WAIT_NS));
        }
    }

    public int tick(long now) {
        nowNs = now;
        if (controller.term() == ControllerDriver.NO_TERM) {
            eviction.prepare(view.controllerBroker(), view.controllerEpoch());
            evictOwnPredecessor();
        } else {
            controllerIncarnation = handshakes.incarnation();
        }
        int count = neighbours.tick(now) + probe.tick(now) + confirmations.tick(now) + replyToWitnessRequests();
        forgetOld();
        if (dead.isEmpty()) {
            return count;
        }
        long term = controller.term();
        if (term != reportedTerm) {
            reported.clear();
            reportedTerm = term;
        }
        for (Death death : List.copyOf(dead.values())) {
            if (isRegistered(death.process())) {
                count += act(death.process(), term);
            }
        }
        return count;
    }

    /**
     * Deletes the controller key of an earlier incarnation of this broker. A store that has restarted keeps the old
     * session for another timeout, 6 s by default, and no broker could become the controller in that time.
     */
    private void evictOwnPredecessor() {
        if (controllerIncarnation < handshakes.incarnation()
                && eviction.evict(new Replica(brokerId, controllerIncarnation), Set.of(), nowNs) > 0) {
            controllerIncarnation = Long.MAX_VALUE;
        }
    }

    public boolean isBusy() {
        return probe.openCount() > 0 || confirmations.openCount() > 0 || !witnessRequests.isEmpty();
    }

    @Override
    public void peerDead(int broker, long incarnation) {
        if (!isDead(broker, incarnation)) {
            dead.put(broker, new Death(new Replica(broker, incarnation), nowNs));
            events.peerDead(broker, incarnation);
        }
    }

    private boolean isDead(int broker, long incarnation) {
        Death known = dead.get(broker);
        return known != null && known.process().incarnation() >= incarnation;
    }

    private void forgetOld() {
        for (Iterator<Death> all = dead.values().iterator(); all.hasNext(); ) {
            Death death = all.next();
            if (nowNs - death.foundNs() > EVIDENCE_NS) {
                all.remove();
                confirmations.forget(death.process());
                reported.remove(death.process());
            }
        }
    }

    private boolean isRegistered(Replica process) {
        KnownBroker known = view.broker(process.broker());
        return known != null && known.registration().incarnation() == process.incarnation();
    }

    private int replyToWitnessRequests() {
        int count = 0;
        for (Iterator<WitnessRequest> all = witnessRequests.iterator(); all.hasNext(); ) {
            WitnessRequest witnessRequest = all.next();
            Replica process = witnessRequest.process();
            boolean isSeen = isDead(process.broker(), process.incarnation());
            if (isSeen || witnessRequest.endNs() - nowNs <= 0) {
                all.remove();
                witnessRequest.verdict().accept(isSeen);
                count++;
            }
        }
        return count;
    }

    /** With a second witness, reports the process to the controller, or evicts it if it is the controller (R13). */
    private int act(Replica process, long term) {
        boolean isController = view.controllerBroker() == process.broker();
        if (term == ControllerDriver.NO_TERM && !isController) {
            return 0;
        }
        List<BrokerRegistration> others = new ArrayList<>(view.registrations().values());
        others.removeIf(other -> other.broker() == brokerId);
        confirmations.begin(process, others, nowNs);
        Set<Replica> witnesses = confirmations.witnesses(process);
        if (witnesses.isEmpty()) {
            return 0;
        }
        return term == ControllerDriver.NO_TERM
                ? eviction.evict(process, witnesses, nowNs)
                : report(process, witnesses);
    }

    private int report(Replica process, Set<Replica> witnesses) {
        if (witnesses.equals(reported.get(process))) {
            return 0;
        }
        Set<Replica> all = new HashSet<>(witnesses);
        all.add(new Replica(brokerId, handshakes.incarnation()));
        if (controller.processDead(process, all)) {
            reported.put(process, witnesses);
            return 1;
        }
        return 0;
    }
}
