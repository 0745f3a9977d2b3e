package io.tidemark.tools.soak;

import io.tidemark.coordination.fixture.LinkProxy;
import io.tidemark.coordination.fixture.Ports;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** The proxies between brokers, clients and the coordination service, and the links that are cut. Thread-safe. */
final class Network implements AutoCloseable {
    /** The node that stands for all clients: the broker id that they send in Hello. */
    static final int CLIENTS = -1;

    /** The node that stands for all coordination members. */
    static final int COORDINATION = 0;

    /** In Hello, the broker id follows the frame lengths, the SBE header, the version, the role and the lane. */
    private static final int SENDER_INDEX = 8 + 8 + 2 + 1 + 2;

    private final List<Direction> blocked = new CopyOnWriteArrayList<>();
    private final List<LinkProxy> proxies = new CopyOnWriteArrayList<>();

    /** The traffic from one node to another, whichever of them connected. */
    record Direction(int from, int to) {}

    /** Returns a free port that this run does not use yet. */
    int newPort() {
        return Ports.findFree();
    }

    /** Returns the first of that many consecutive ports. */
    int newPorts(int count) {
        return Ports.findFree(count);
    }

    LinkProxy proxyToBroker(int broker, int port) {
        return add(new LinkProxy(newPort(), port, SENDER_INDEX + Integer.BYTES, hello -> link(sender(hello), broker)));
    }

    LinkProxy proxyToMember(int fromBroker, int port) {
        return add(new LinkProxy(newPort(), port, 0, prefix -> link(fromBroker, COORDINATION)));
    }

    /** Creates a proxy that listens on the member's port, at the broker's {@link #ownAddress}. */
    LinkProxy proxyAtOwnAddress(int fromBroker, int port) {
        return add(new LinkProxy(ownAddress(fromBroker), port, port, 0, prefix -> link(fromBroker, COORDINATION)));
    }

    /** Returns the loopback address to which a broker resolves {@code localhost}. */
    static InetAddress ownAddress(int broker) {
        return new InetSocketAddress("127.0.0." + (10 + broker), 0).getAddress();
    }

    static int sender(byte[] hello) {
        return ByteBuffer.wrap(hello).order(ByteOrder.LITTLE_ENDIAN).getInt(SENDER_INDEX);
    }

    private LinkProxy add(LinkProxy proxy) {
        proxies.add(proxy);
        return proxy;
    }

    LinkProxy.Link link(int client, int target) {
        Direction out = new Direction(client, target);
        Direction back = new Direction(target, client);
        return new LinkProxy.Link(() -> !blocked.contains(out), () -> !blocked.contains(back));
    }

    /** Blocks both directions between a node and each of the others. Returns the action that ends this cut. */
    Runnable cut(int node, int... others) {
        return block(Arrays.stream(others)
                .boxed()
                .flatMap(other -> Stream.of(new Direction(node, other), new Direction(other, node)))
                .toList());
    }

    Runnable cutOneWay(int from, int to) {
        return block(List.of(new Direction(from, to)));
    }

    private Runnable block(List<Direction> directions) {
        blocked.addAll(directions);
        // Removes one entry each, because another fault may block the same direction.
        return () -> directions.forEach(blocked::remove);
    }

    @Override
    public void close() {
        proxies.forEach(LinkProxy::close);
    }
}
