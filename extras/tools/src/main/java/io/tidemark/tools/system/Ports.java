package io.tidemark.tools.system;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Finds loopback ports for servers that restart at the same address. The ports are below the ephemeral range, where a
 * reconnecting client could take the port while its server is down. Thread-safe.
 *
 * <p>A port looks free until its server has started, and again while it restarts. So each process takes its ports from
 * blocks of its own. It claims a block by listening on the block's first port until it ends, which works between users
 * and leaves nothing behind. The tests' {@code FreePorts} and the benchmarks claim the same blocks in the same way.
 */
public final class Ports {
    static final int FIRST_PORT = 15_000;
    static final int BLOCK_PORTS = 500;
    private static final int BLOCKS = 34;
    private static final Ports OF_THIS_PROCESS = new Ports();

    /** Keeps the sockets open. */
    private final List<ServerSocket> claims = new ArrayList<>();

    private int next;
    private int end;

    private Ports() {}

    /** Returns a port that was free when it was probed, and never the same one twice in this process. */
    public static int findFree() {
        return findFree(1);
    }

    /** Returns the first of that many consecutive ports. */
    public static int findFree(int count) {
        if (count < 1 || count >= BLOCK_PORTS) {
            throw new IllegalArgumentException("count must be from 1 to " + (BLOCK_PORTS - 1) + ": count=" + count);
        }
        return OF_THIS_PROCESS.take(count);
    }

    private synchronized int take(int count) {
        while (true) {
            if (end - next < count) {
                claimBlock();
            }
            int first = next;
            next += count;
            if (IntStream.range(first, next).allMatch(port -> canBind(InetAddress.getLoopbackAddress(), port))) {
                return first;
            }
        }
    }

    /** The search starts at the process id, so that a run seldom gets the ports of the previous one. */
    private void claimBlock() {
        long pid = ProcessHandle.current().pid();
        IOException last = null;
        for (int tried = 0; tried < BLOCKS; tried++) {
            int first = FIRST_PORT + Math.floorMod(pid + tried, BLOCKS) * BLOCK_PORTS;
            try {
                claims.add(new ServerSocket(first, 1, InetAddress.getLoopbackAddress()));
                next = first + 1;
                end = first + BLOCK_PORTS;
                return;
            } catch (IOException taken) {
                last = taken;
            }
        }
        throw new CommandFailure("found no free port on the loopback device: from=" + FIRST_PORT + ", to="
                + (FIRST_PORT + BLOCKS * BLOCK_PORTS) + ", cause=" + last + "; stop other demos, drills or soaks");
    }

    /** Returns a free port for each broker id from 1 to {@code count}, in id order. */
    public static Map<Integer, Integer> forBrokers(int count) {
        Map<Integer, Integer> ports = new TreeMap<>();
        for (int broker = 1; broker <= count; broker++) {
            ports.put(broker, findFree());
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
