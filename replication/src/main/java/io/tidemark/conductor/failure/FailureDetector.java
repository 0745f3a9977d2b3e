package io.tidemark.conductor.failure;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.conductor.controller.ControllerDriver;
import io.tidemark.controller.BrokerRegistration;
import io.tidemark.coordination.Coordination;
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
 * Knows which processes are dead long before their sessions end, and what is done about it. This broker's own evidence
 * is a broken connection and then a refused port ({@link PeerProbe}); that of others is asked for ({@link FailureConfirmations}).
 * So that there are others, every process has {@link Neighbours}.
 *
 * <ul>
 *   <li>The lane is told at once, on own evidence: a leader drops a dead follower from the ISR.
 *   <li>The controller's term is told with at least one more witness: leadership moves.
 *   <li>If the dead process is the controller's, and another broker agrees, its key is deleted, so that the next one is
 *       elected. A mistake would cost an election, nothing else.
 * </ul>
 *
 * <p>Owned by the conductor. Bounded by the number of brokers and {@link #TESTIMONIES_MAX}.
 */
public final class FailureDetector implements PeerProbe.Evidence {
    /** How long a question of another broker waits for this one to notice a death. */
    static final long TESTIMONY_WAIT_NS = TimeUnit.SECONDS.toNanos(2);

    /**
     * How long a death that was found counts. Who is registered for longer than that may have been held for dead
     * because of a network that refused in its name; if it is dead, the end of its session will tell.
     */
    static final long EVIDENCE_NS = FailureConfirmations.INQUIRY_NS;

    /** Questions of other brokers that may wait. */
    static final int TESTIMONIES_MAX = 256;

    private final Parts parts;
    private final Events events;
    private final ControllerEviction deposition;
    private final PeerProbe probe;
    private final FailureConfirmations inquiries;
    private final Neighbours neighbours;
    private final Map<Integer, Death> dead = new HashMap<>();
    /** What the term {@link #toldTerm} was told. */
    private final Map<Replica, Set<Replica>> told = new HashMap<>();

    private final List<Testimony> testimonies = new ArrayList<>();
    private long toldTerm = ControllerDriver.NO_TERM;
    private long nowNs;
    private boolean isClosed;

    /** A process that this broker has found dead, and when. */
    private record Death(Replica process, long foundNs) {}

    /** A question that waits for this broker to notice a death. */
    private record Testimony(Replica process, Consumer<Boolean> verdict, long endNs) {}

    /** What the conductor does about it. Called on the conductor. */
    public interface Events {
        /**
         * This broker has found a process dead.
         *
         * @param broker its id
         * @param incarnation its registration number, and all before it
         */
        void peerDead(int broker, long incarnation);

        /**
         * The key of a dead controller was deleted.
         *
         * @param controller its process
         * @param witnesses who found it dead besides this broker
         */
        void deposed(Replica controller, Set<Replica> witnesses);

        /**
         * A call failed and is tried again.
         *
         * @param cause why
         */
        void attemptFailed(Throwable cause);
    }

    /**
     * What the watch shares with the conductor.
     *
     * @param brokerId this broker
     * @param transport the network
     * @param hellos how the conductor presents itself
     * @param view the known brokers
     * @param controller this broker's office, if it has it
     * @param coordination the service
     */
    public record Parts(
            int brokerId,
            Transport transport,
            Handshakes hellos,
            ClusterView view,
            ControllerDriver controller,
            Coordination coordination) {}

    /**
     * Begins without evidence.
     *
     * @param parts what it shares with the conductor
     * @param calls carries results to the conductor
     * @param events who is told
     */
    public FailureDetector(Parts parts, CoordinationCalls calls, Events events) {
        this.parts = parts;
        this.deposition = new ControllerEviction(parts.coordination(), calls, events);
        this.events = events;
        this.probe = new PeerProbe(parts.transport(), parts.hellos(), parts.view()::lastAddress, this);
        this.inquiries = new FailureConfirmations(parts.transport(), parts.hellos());
        this.neighbours = new Neighbours(parts, (broker, incarnation) -> connectionLost(broker, incarnation, nowNs));
    }

    /**
     * A connection with a process broke, or could not be made although it is registered.
     *
     * @param broker its id
     * @param incarnation its registration number
     * @param now the time
     */
    public void connectionLost(int broker, long incarnation, long now) {
        nowNs = now;
        if (!isClosed && broker != parts.brokerId() && !isDead(broker, incarnation)) {
            probe.connectionLost(broker, incarnation, now);
        }
    }

    /** This broker ends: connections that it closes now say nothing of the processes at their other ends. */
    public void close() {
        isClosed = true;
    }

    /**
     * Answers whether this broker has found a process dead by itself. No question of another broker makes it look: who
     * has no connection with a process has no evidence of its own.
     *
     * @param process the process
     * @param verdict is given true now or when the death is noticed in time, else false
     */
    public void testify(Replica process, Consumer<Boolean> verdict) {
        if (isDead(process.broker(), process.incarnation()) || testimonies.size() >= TESTIMONIES_MAX) {
            verdict.accept(isDead(process.broker(), process.incarnation()));
        } else {
            testimonies.add(new Testimony(process, verdict, nowNs + TESTIMONY_WAIT_NS));
        }
    }

    /**
     * Moves questions on, and acts on what was confirmed.
     *
     * @param now the time
     * @return count of things done
     */
    public int tick(long now) {
        nowNs = now;
        if (parts.controller().term() == ControllerDriver.NO_TERM) {
            deposition.prepare(parts.view().controllerBroker(), parts.view().controllerEpoch());
        }
        int count = neighbours.tick(now) + probe.tick(now) + inquiries.tick(now) + answer();
        forgetOld();
        if (dead.isEmpty()) {
            return count;
        }
        long term = parts.controller().term();
        if (term != toldTerm) {
            told.clear();
            toldTerm = term;
        }
        for (Death death : List.copyOf(dead.values())) {
            if (isRegistered(death.process())) {
                count += act(death.process(), term);
            }
        }
        return count;
    }

    /**
     * Whether something is to be done soon.
     *
     * @return true while anybody is asked or waits for an answer
     */
    public boolean isBusy() {
        return probe.openCount() > 0 || inquiries.openCount() > 0 || !testimonies.isEmpty();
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
                inquiries.forget(death.process());
                told.remove(death.process());
            }
        }
    }

    private boolean isRegistered(Replica process) {
        KnownBroker known = parts.view().broker(process.broker());
        return known != null && known.registration().incarnation() == process.incarnation();
    }

    private int answer() {
        int count = 0;
        for (Iterator<Testimony> all = testimonies.iterator(); all.hasNext(); ) {
            Testimony testimony = all.next();
            Replica process = testimony.process();
            boolean isSeen = isDead(process.broker(), process.incarnation());
            if (isSeen || testimony.endNs() - nowNs <= 0) {
                all.remove();
                testimony.verdict().accept(isSeen);
                count++;
            }
        }
        return count;
    }

    private int act(Replica process, long term) {
        boolean isController = parts.view().controllerBroker() == process.broker();
        if (term == ControllerDriver.NO_TERM && !isController) {
            return 0;
        }
        List<BrokerRegistration> others =
                new ArrayList<>(parts.view().registrations().values());
        others.removeIf(other -> other.broker() == parts.brokerId());
        inquiries.begin(process, others, nowNs);
        Set<Replica> witnesses = inquiries.witnesses(process);
        if (witnesses.isEmpty()) {
            return 0;
        }
        return term == ControllerDriver.NO_TERM
                ? deposition.depose(process, witnesses, nowNs)
                : tell(process, witnesses);
    }

    private int tell(Replica process, Set<Replica> witnesses) {
        if (witnesses.equals(told.get(process))) {
            return 0;
        }
        Set<Replica> all = new HashSet<>(witnesses);
        all.add(new Replica(parts.brokerId(), parts.hellos().incarnation()));
        if (parts.controller().processDead(process, all)) {
            told.put(process, witnesses);
            return 1;
        }
        return 0;
    }
}
