package io.tidemark.sim;

import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.ConnectionRefusedException;
import io.tidemark.transport.TransportException;
import io.tidemark.transport.TransportFactory;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Simulated TCP. Each direction of a connection delivers bytes in order, in randomly sized and delayed pieces. A
 * partition holds bytes until it heals or the connection is reset. The kernel of a dead process refuses and resets
 * connections; a machine without power is silent.
 */
final class SimNetwork {
    private final SimWorld world;
    private final Consumer<String> reached;
    private final Map<String, SimMachine> machines = new TreeMap<>();
    private final Map<String, Listener> listeners = new TreeMap<>();
    private final List<SimConnection> connections = new ArrayList<>();
    /** Partitioned paths. All collections here name a path as "from>to". */
    private final TreeSet<String> cuts = new TreeSet<>();
    /** The nanoseconds per byte of slow paths. */
    private final Map<String, Long> slow = new TreeMap<>();
    /** Disables tail latency, which could push a replica out of the ISR. */
    private boolean calm;

    /** The number of batches still to corrupt. */
    private final Map<String, Integer> corruptions = new TreeMap<>();

    private final Set<String> corruptedReceivers = new HashSet<>();
    /** The position of the byte in the next batch whose lowest bit flips. */
    private final Map<String, Integer> bitChanges = new TreeMap<>();
    /** Paths on which a firewall refuses connections. */
    private final TreeSet<String> rejections = new TreeSet<>();

    private final TreeSet<String> unresolved = new TreeSet<>();
    /** The wrong machine that the destination's name resolves to. */
    private final Map<String, String> misdirections = new TreeMap<>();
    /** Paths on which a live machine has ever appeared dead. */
    private final TreeSet<String> everRejected = new TreeSet<>();

    private int nextPort = 9000;
    private long lastId;
    private long framesSent;
    private long socketWrites;
    private long polls;

    private record Listener(SimTransport transport, Function<Connection, ConnectionHandler> acceptor) {}

    SimNetwork(SimWorld world, Consumer<String> reached) {
        this.world = world;
        this.reached = reached;
    }

    void onFetchSize(int before, int after) {
        if (before > 0 && after != before) {
            reached.accept(after > before ? "fetch size grew" : "fetch size shrank");
        }
    }

    SimWorld world() {
        return world;
    }

    void add(SimMachine machine) {
        machines.put(machine.host, machine);
    }

    TransportFactory factory(SimProcess process) {
        return name -> new SimTransport(this, process, name);
    }

    long nextId() {
        return ++lastId;
    }

    long framesSent() {
        return framesSent;
    }

    void countFrame() {
        framesSent++;
    }

    /** Returns how often a connection was flushed with something to send. */
    long socketWrites() {
        return socketWrites;
    }

    void countSocketWrite() {
        socketWrites++;
    }

    /** Returns how often an agent polled its transport. */
    long polls() {
        return polls;
    }

    void countPoll() {
        polls++;
    }

    void cut(String from, String to) {
        cuts.add(from + ">" + to);
    }

    void heal(String from, String to) {
        if (cuts.remove(from + ">" + to)) {
            retransmit();
        }
    }

    void slowDown(String from, String to, long nsPerByte) {
        slow.put(from + ">" + to, nsPerByte);
    }

    void speedUp(String from, String to) {
        slow.remove(from + ">" + to);
    }

    /** Flips a bit in each of the next batches, an error that TCP's checksum can miss. */
    void corrupt(String from, String to, int batches) {
        corruptions.put(from + ">" + to, batches);
        corruptedReceivers.add(to);
    }

    void changeBit(String from, String to, int at) {
        bitChanges.put(from + ">" + to, at);
        corruptedReceivers.add(to);
    }

    boolean wasCorruptedTowards(String host) {
        return corruptedReceivers.contains(host);
    }

    /** Returns the position to corrupt in the batch being sent, or null. */
    @Nullable
    Integer changedByte(String from, String to) {
        return bitChanges.isEmpty() ? null : bitChanges.remove(from + ">" + to);
    }

    int corruptionsLeft() {
        return corruptions.values().stream().mapToInt(Integer::intValue).sum();
    }

    boolean isCorrupt(String from, String to) {
        return !corruptions.isEmpty()
                && corruptions.computeIfPresent(from + ">" + to, (path, left) -> left > 0 ? left - 1 : null) != null;
    }

    /** Resets and refuses connections to a live machine. */
    void refuse(String from, String to) {
        rejections.add(from + ">" + to);
        everRejected.add(from + ">" + to);
        reset(from, to);
    }

    /** Makes a name unresolvable and breaks existing connections. */
    void forgetName(String from, String to) {
        unresolved.add(from + ">" + to);
        reset(from, to);
    }

    void recallName(String from, String to) {
        unresolved.remove(from + ">" + to);
    }

    void misdirect(String from, String to, String found) {
        misdirections.put(from + ">" + to, found);
        // A broker that finds a different process at an address considers the expected one dead.
        everRejected.add(from + ">" + to);
        reset(from, to);
    }

    /** Ends {@link #misdirect} and breaks the misdirected connections. */
    void direct(String from, String to) {
        String found = misdirections.remove(from + ">" + to);
        if (found != null) {
            reset(from, found);
        }
    }

    void stopRefusing(String from, String to) {
        rejections.remove(from + ">" + to);
    }

    /** Returns the number of machines to which this one has wrongly appeared dead. */
    long refusedBy(SimMachine machine) {
        return everRejected.stream()
                .filter(path -> path.endsWith(">" + machine.host))
                .count();
    }

    void healAll() {
        unresolved.clear();
        List.copyOf(misdirections.keySet()).forEach(path -> {
            String[] ends = path.split(">", -1);
            direct(ends[0], ends[1]);
        });
        rejections.clear();
        corruptions.clear();
        bitChanges.clear();
        cuts.clear();
        slow.clear();
        calm = true;
        retransmit();
    }

    private void retransmit() {
        for (SimConnection connection : List.copyOf(connections)) {
            connection.retransmit();
        }
    }

    boolean isCut(String from, String to) {
        return cuts.contains(from + ">" + to);
    }

    int reset(String a, String b) {
        int count = 0;
        for (SimConnection connection : List.copyOf(connections)) {
            SimConnection peer = connection.peer();
            if (peer != null && connection.isBetween(a, b) && connection.isOpen()) {
                connection.breakNow("reset by the network");
                count++;
            }
        }
        return count;
    }

    void processDied(SimProcess process) {
        listeners.values().removeIf(listener -> listener.transport().process() == process);
        boolean tells = process.machine.powered;
        for (SimConnection connection : List.copyOf(connections)) {
            if (connection.process() == process) {
                connection.ownerDied(tells);
            }
        }
    }

    /** Resets peers that still use connections from before the power failure. */
    void poweredOn(SimMachine machine) {
        for (SimConnection connection : List.copyOf(connections)) {
            SimConnection peer = connection.peer();
            if (connection.isOwnerDead() && connection.process().machine == machine && peer != null) {
                peer.resetSoon();
            }
        }
    }

    InetSocketAddress listen(
            SimTransport transport, String host, int wanted, Function<Connection, ConnectionHandler> acceptor) {
        int port = wanted == 0 ? nextPort++ : wanted;
        if (listeners.putIfAbsent(host + ":" + port, new Listener(transport, acceptor)) != null) {
            throw new TransportException("cannot listen: address=" + host + ":" + port + ", cause=in use", null);
        }
        return InetSocketAddress.createUnresolved(host, port);
    }

    void unlisten(SimTransport transport) {
        listeners.values().removeIf(listener -> listener.transport() == transport);
    }

    SimConnection connect(SimTransport from, String name, int port, long timeoutNs, ConnectionHandler handler) {
        connections.removeIf(SimConnection::isSpent);
        SimConnection mine = new SimConnection(from, name + ":" + port, handler);
        connections.add(mine);
        String local = from.process().machine.host;
        String host = misdirections.getOrDefault(local + ">" + name, name);
        world.scheduler()
                .after(
                        timeoutNs,
                        () -> mine.failConnecting(new TransportException(
                                "cannot connect: address=" + host + ":" + port + ", timed out", null)));
        world.scheduler().after(latencyNs(local, host, 60), () -> synArrived(mine, local, host, port));
        return mine;
    }

    private void synArrived(SimConnection mine, String local, String host, int port) {
        SimMachine machine = machines.get(host);
        if (unresolved.contains(local + ">" + host)) {
            mine.failConnecting(new TransportException(
                    "cannot connect: address=" + host + ":" + port, new UnknownHostException(host)));
            return;
        }
        if (mine.isClosed() || machine == null || !machine.powered || isCut(local, host) || isCut(host, local)) {
            return;
        }
        Listener listener = listeners.get(host + ":" + port);
        if (listener == null || rejections.contains(local + ">" + host)) {
            world.scheduler()
                    .after(
                            latencyNs(host, local, 60),
                            () -> mine.failConnecting(new ConnectionRefusedException(
                                    "connection refused: address=" + host + ":" + port,
                                    new java.net.ConnectException("refused"))));
            return;
        }
        SimConnection theirs = new SimConnection(listener.transport(), local + ":" + mine.id(), null);
        connections.add(theirs);
        SimConnection.pair(mine, theirs);
        listener.transport().post(() -> {
            theirs.accept(listener.acceptor().apply(theirs));
            theirs.sendOpen();
        });
    }

    long latencyNs(String from, String to, int bytes) {
        Parameters parameters = world.parameters();
        long base = from.equals(to) ? 10_000 : parameters.latencyMinNs();
        long jitter = world.random().nextLong(parameters.latencyJitterNs());
        if (!calm && world.random().nextInt(1000) < parameters.latencyTailPermille()) {
            jitter += world.random().nextLong(parameters.latencyTailNs());
        }
        @Nullable Long perByte = slow.get(from + ">" + to);
        return base + jitter + (perByte == null ? 0 : perByte * bytes);
    }
}
