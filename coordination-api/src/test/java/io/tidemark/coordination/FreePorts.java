package io.tidemark.coordination;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/**
 * Ports of the loopback address for servers that tests start. They lie below the range that the kernel gives to
 * outgoing connections: a port of that range may be taken, while its server is down, by clients that try to reach it.
 * Each process has a block of ports to itself, so that no other test takes a port between the moment in which it was
 * found free and the start of its server. A process claims its block by listening on the block's first port, as the
 * demo and the benchmarks do. Any thread.
 */
public final class FreePorts {
    private static final int FIRST_PORT = 15_000;
    private static final int BLOCK_PORTS = 500;
    private static final int BLOCKS = 34;
    private static final FreePorts OF_THIS_PROCESS = claim();

    /** Holds the block until the process ends. */
    private final ServerSocket claim;

    private int given;

    private FreePorts(ServerSocket claim) {
        this.claim = claim;
    }

    /** {@return a port on which nothing listens; not given again before all others of this process were} */
    public static int next() {
        return OF_THIS_PROCESS.find();
    }

    /** The search starts at the process id, so that a run seldom gets the ports of the previous one. */
    private static FreePorts claim() {
        long pid = ProcessHandle.current().pid();
        IOException last = null;
        for (int tried = 0; tried < BLOCKS; tried++) {
            int first = FIRST_PORT + Math.floorMod(pid + tried, BLOCKS) * BLOCK_PORTS;
            try {
                return new FreePorts(new ServerSocket(first, 1, InetAddress.getLoopbackAddress()));
            } catch (IOException taken) {
                last = taken;
            }
        }
        throw new AssertionError("every block of ports is taken: from=" + FIRST_PORT + ", blocks=" + BLOCKS, last);
    }

    private synchronized int find() {
        for (int tried = 1; tried < BLOCK_PORTS; tried++) {
            int port = claim.getLocalPort() + 1 + given++ % (BLOCK_PORTS - 1);
            if (isFree(port)) {
                return port;
            }
        }
        throw new AssertionError("no free port: from=" + claim.getLocalPort() + ", count=" + BLOCK_PORTS);
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (IOException taken) {
            return false;
        }
    }

    /** {@return the first of several consecutive ports, each as {@link #next} gives it} */
    public static synchronized int range(int count) {
        int first = next();
        for (int found = 1; found < count; found++) {
            int port = next();
            if (port != first + found) {
                first = port;
                found = 0;
            }
        }
        return first;
    }
}
