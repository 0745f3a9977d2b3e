package io.tidemark.jmh.cluster;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.stream.IntStream;

/**
 * Ports for servers that cannot choose their own. They lie below the ephemeral range, so no outgoing connection takes
 * one before its server starts. The process claims a block of them by listening on the block's first port, as the demo
 * and the tests do. Thread-safe.
 */
public final class LoopbackPorts {
    private static final int FIRST_PORT = 15_000;
    private static final int BLOCK_PORTS = 500;
    private static final int BLOCKS = 34;
    private static final LoopbackPorts OF_THIS_PROCESS = new LoopbackPorts();

    private final ServerSocket claim = claimBlock();
    private int given;

    private LoopbackPorts() {}

    /** Returns distinct ports that were free during the call. */
    public static int[] take(int count) {
        return IntStream.generate(OF_THIS_PROCESS::next).limit(count).toArray();
    }

    private static ServerSocket claimBlock() {
        long pid = ProcessHandle.current().pid();
        IOException last = null;
        for (int tried = 0; tried < BLOCKS; tried++) {
            try {
                return listen(FIRST_PORT + Math.floorMod(pid + tried, BLOCKS) * BLOCK_PORTS);
            } catch (IOException taken) {
                last = taken;
            }
        }
        throw new IllegalStateException("every block of ports is taken: from=" + FIRST_PORT, last);
    }

    private synchronized int next() {
        IOException last = null;
        for (int tried = 1; tried < BLOCK_PORTS; tried++) {
            try (ServerSocket probe = listen(claim.getLocalPort() + 1 + given++ % (BLOCK_PORTS - 1))) {
                return probe.getLocalPort();
            } catch (IOException taken) {
                last = taken;
            }
        }
        throw new IllegalStateException("no free port: from=" + claim.getLocalPort() + ", count=" + BLOCK_PORTS, last);
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }
}
