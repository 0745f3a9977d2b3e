package io.tidemark.coordination;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Ports of the loopback address for servers that tests start. They lie below the range that the kernel gives to
 * outgoing connections: a port of that range may be taken, while its server is down, by clients that try to reach it.
 * Each process has a block of ports to itself, so that no other test takes a port between the moment in which it was
 * found free and the start of its server. Any thread.
 */
public final class FreePorts {
    private static final int FIRST_PORT = 15_000;
    private static final int BLOCK_PORTS = 500;
    private static final int BLOCKS = 34;
    private static final FreePorts OF_THIS_PROCESS = claim();

    private final int firstPort;
    /** Holds the block until the process ends. */
    private final FileLock lock;

    private int given;

    private FreePorts(int firstPort, FileLock lock) {
        this.firstPort = firstPort;
        this.lock = lock;
    }

    /** {@return a port on which nothing listens; not given again before all others of this process were} */
    public static int next() {
        return OF_THIS_PROCESS.find();
    }

    private static FreePorts claim() {
        Path directory = Path.of(System.getProperty("java.io.tmpdir"));
        for (int block = 0; block < BLOCKS; block++) {
            int firstPort = FIRST_PORT + block * BLOCK_PORTS;
            FileLock lock = tryLock(directory.resolve("tidemark-test-ports-" + firstPort + ".lock"));
            if (lock != null) {
                return new FreePorts(firstPort, lock);
            }
        }
        throw new AssertionError("every block of ports is taken: directory=" + directory + ", blocks=" + BLOCKS);
    }

    private static @Nullable FileLock tryLock(Path file) {
        try {
            FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            FileLock lock = channel.tryLock();
            if (lock == null) {
                channel.close();
            }
            return lock;
        } catch (OverlappingFileLockException claimedHere) {
            // By this class in another class loader.
            return null;
        } catch (IOException failed) {
            throw new UncheckedIOException("ports cannot be claimed: file=" + file, failed);
        }
    }

    private synchronized int find() {
        for (int tried = 0; tried < BLOCK_PORTS; tried++) {
            int port = firstPort + given++ % BLOCK_PORTS;
            if (isFree(port)) {
                return port;
            }
        }
        throw new AssertionError("no free port: from=" + firstPort + ", count=" + BLOCK_PORTS + ", lock=" + lock);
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
