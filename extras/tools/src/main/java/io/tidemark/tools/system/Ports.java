package io.tidemark.tools.system;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * Finds loopback ports for servers that restart at the same address. The ports are below the ephemeral range, where a
 * reconnecting client could take the port while its server is down. Thread-safe.
 */
public final class Ports {
    private static final int FIRST_PORT = 15_000;
    private static final int END_PORT = 32_000;
    private static final int ATTEMPTS_MAX = 200;

    /** A port that was handed out looks free until its server has started, and again while it restarts. */
    private static final Set<Integer> TRIED = ConcurrentHashMap.newKeySet();

    private Ports() {}

    /** Returns a port that was free when it was probed, and never the same one twice in this process. */
    public static int findFree(RandomGenerator random) {
        return findFree(random, 1);
    }

    /** Returns the first of that many consecutive ports. */
    public static int findFree(RandomGenerator random, int count) {
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            int port = random.nextInt(FIRST_PORT, END_PORT);
            if (IntStream.range(port, port + count)
                    .allMatch(each -> TRIED.add(each) && canBind(InetAddress.getLoopbackAddress(), each))) {
                return port;
            }
        }
        throw new CommandFailure("found no free port on the loopback device: from=" + FIRST_PORT + ", to=" + END_PORT
                + ", attempts=" + ATTEMPTS_MAX);
    }

    /** Returns a free port for each broker id from 1 to {@code count}, in id order. */
    public static Map<Integer, Integer> forBrokers(int count, RandomGenerator random) {
        Map<Integer, Integer> ports = new TreeMap<>();
        for (int broker = 1; broker <= count; broker++) {
            ports.put(broker, findFree(random));
        }
        return ports;
    }

    public static boolean canBind(InetAddress address, int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(address, port));
            return true;
        } catch (IOException taken) {
            return false;
        }
    }
}
