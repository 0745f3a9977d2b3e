package io.tidemark.jmh.cluster;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.zip.CRC32C;
import org.agrona.CloseHelper;

/**
 * Only the I/O of three replicas, as a limit for any replicated log: each receives a batch over loopback, checksums it
 * and appends it to a file. The replicas are threads in a chain. There is no record format, index or protocol.
 */
final class BareCluster implements RunningCluster {
    private static final int BATCH_BYTES = 256 * 1024;
    /** A batch starts with its length and the checksum of its values. */
    private static final int HEADER_BYTES = 2 * Integer.BYTES;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Path directory;
    private final boolean isEmbedded;

    /** If embedded, the sending thread does the work of the first replica. */
    BareCluster(Path directory, boolean isEmbedded) {
        this.directory = directory;
        this.isEmbedded = isEmbedded;
    }

    @Override
    public Sender open(Load load, Runnable onCommit) throws IOException {
        if (load.pace() == Load.Pace.FIXED_RATE) {
            throw new IllegalArgumentException("a bare cluster does not acknowledge single records: load=" + load);
        }
        return new Chain(load.newValue());
    }

    private static int checksum(ByteBuffer batch) {
        CRC32C crc = new CRC32C();
        crc.update(batch.position(HEADER_BYTES));
        return (int) crc.getValue();
    }

    /** Takes the bytes of a batch up to its limit. */
    private interface Stage {
        void accept(ByteBuffer batch) throws IOException;
    }

    private final class Chain implements Sender {
        private final ByteBuffer batch = ByteBuffer.allocateDirect(BATCH_BYTES).position(HEADER_BYTES);
        private final List<AutoCloseable> resources = new ArrayList<>();
        private final List<Future<?>> receivers = new ArrayList<>();
        private final byte[] value;
        private final Stage first;
        private long sentBytes;
        /** Bytes of values that the last replica has written. Guarded by this. */
        private long committedBytes;

        Chain(byte[] value) throws IOException {
            this.value = value;
            Stage stage = this::commit;
            for (int id = Startup.NODES - 1; id >= 0; id--) {
                stage = replica(id, stage);
                if (id > 0 || !isEmbedded) {
                    stage = overLoopback(stage);
                }
            }
            first = stage;
        }

        private Stage replica(int id, Stage next) throws IOException {
            FileChannel file = FileChannel.open(directory.resolve("replica-" + id), CREATE_NEW, WRITE, DELETE_ON_CLOSE);
            resources.add(file);
            return bytes -> {
                if (checksum(bytes) != bytes.getInt(Integer.BYTES)) {
                    throw new IOException("corrupt batch: replica=" + id);
                }
                for (bytes.rewind(); bytes.hasRemaining(); ) {
                    file.write(bytes);
                }
                next.accept(bytes);
            };
        }

        private Stage overLoopback(Stage next) throws IOException {
            try (ServerSocketChannel server = ServerSocketChannel.open()) {
                server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                SocketChannel out = SocketChannel.open(server.getLocalAddress());
                resources.add(out.setOption(StandardSocketOptions.TCP_NODELAY, true));
                SocketChannel in = server.accept();
                receivers.add(threads.submit(() -> {
                    try (in) {
                        ByteBuffer bytes = ByteBuffer.allocateDirect(BATCH_BYTES);
                        while (fill(in, bytes.clear().limit(HEADER_BYTES)) && fill(in, bytes.limit(bytes.getInt(0)))) {
                            next.accept(bytes);
                        }
                    }
                    return null;
                }));
                return bytes -> out.write(bytes.rewind());
            }
        }

        /** Returns false at the end of the stream. */
        private static boolean fill(SocketChannel in, ByteBuffer bytes) throws IOException {
            while (bytes.hasRemaining()) {
                if (in.read(bytes) < 0) {
                    return false;
                }
            }
            return true;
        }

        private synchronized void commit(ByteBuffer bytes) {
            committedBytes += bytes.limit() - HEADER_BYTES;
            notifyAll();
        }

        @Override
        public void send() throws IOException {
            if (batch.remaining() < value.length) {
                sendBatch();
            }
            batch.put(value);
            sentBytes += value.length;
        }

        private void sendBatch() throws IOException {
            batch.flip();
            first.accept(batch.putInt(0, batch.limit()).putInt(Integer.BYTES, checksum(batch)));
            batch.clear().position(HEADER_BYTES);
        }

        @Override
        public void sendAndWait() throws Exception {
            send();
            flush();
        }

        @Override
        public void flush() throws Exception {
            sendBatch();
            awaitCommit();
        }

        private synchronized void awaitCommit() throws Exception {
            while (committedBytes < sentBytes) {
                for (Future<?> receiver : receivers) {
                    if (receiver.isDone()) {
                        // Throws the receiver's failure.
                        receiver.get();
                    }
                }
                wait(100);
            }
        }

        @Override
        public synchronized long finish() {
            CloseHelper.closeAll(resources);
            return committedBytes / value.length;
        }
    }
}
