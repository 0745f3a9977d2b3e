package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.log.memory.Buffers;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.sbe.DescribeBrokerReplyDecoder;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Sends raw frames to broker 1 of a cluster of two, which is the controller and the leader. */
final class FuzzTarget implements AutoCloseable {
    private static final long BARRIER = 0x5eed_1234_5678L;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    final SampleRequests samples;

    /** The longest reply received, by template id. */
    final Map<Integer, byte[]> replies = new TreeMap<>();

    private final Cluster cluster;
    private final long[] threadIds;
    private volatile @Nullable Socket current;

    /** When an exchange ends, unless the broker closes the connection first. */
    enum Until {
        /** The lane and the conductor have handled all frames. */
        HANDLED,
        /** Each frame has a reply. */
        REPLIED,
        /** The broker has seen the end of the stream. */
        CLOSED
    }

    FuzzTarget(Path root) {
        cluster = new Cluster(root);
        cluster.startAll(2);
        try (Client client = Client.connect(cluster.addresses())) {
            for (String name : List.of("orders", "admin")) {
                client.admin()
                        .createTopic(NewTopic.builder(name)
                                .assignment(List.of(List.of(1, 2)))
                                .minIsr(1)
                                .build());
                cluster.awaitSettled(name);
            }
            client.producer().send("orders", null, new byte[1]).join();
        }
        Cluster.await("a full ISR", () -> cluster.state("orders", 0).isr().size() == 2);
        samples = new SampleRequests(
                cluster.read(MetadataKeys.CLUSTER_ID).orElseThrow().valueText(),
                MetadataJson.decodeTopic(
                        "orders",
                        cluster.read(MetadataKeys.topic("orders")).orElseThrow().value()),
                cluster.state("orders", 0));
        threadIds = Arrays.stream(THREADS.dumpAllThreads(false, false, 0))
                .filter(thread -> thread.getThreadName().startsWith("tidemark-1-"))
                .mapToLong(thread -> thread.getThreadId())
                .toArray();
        assertTrue(allocatedBytes() > 0);
        cluster.broker(1).addListener(new BrokerListener() {
            @Override
            public void onStateChanged(BrokerState state) {
                if (state.status() == BrokerState.Status.FAILED) {
                    CloseHelper.quietClose(current);
                }
            }
        });
    }

    /** Sends frames on a new connection. Returns false if the broker closed it. */
    boolean exchange(Until until, byte[]... frames) throws IOException {
        URI address = URI.create("tcp://" + cluster.broker(1).address());
        try (Socket socket = new Socket(address.getHost(), address.getPort())) {
            current = socket;
            assertNotFailed();
            socket.setTcpNoDelay(true);
            socket.setSoTimeout((int) DEADLINE.toMillis());
            // Without TIME_WAIT, long runs do not use up the ephemeral ports.
            socket.setSoLinger(true, 0);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            for (byte[] frame : frames) {
                socket.getOutputStream().write(frame);
                if (until == Until.REPLIED) {
                    receive(in);
                }
            }
            if (until == Until.CLOSED) {
                socket.shutdownOutput();
            } else {
                socket.getOutputStream().write(samples.describe(BARRIER).frame());
            }
            DirectBuffer reply;
            do {
                reply = receive(in);
            } while (FrameDescriptor.templateId(reply, 0) != DescribeBrokerReplyDecoder.TEMPLATE_ID
                    || reply.getLong(FrameDescriptor.HEADER_LENGTH_MIN, FrameDescriptor.BYTE_ORDER) != BARRIER);
            return true;
        } catch (EOFException | SocketException closed) {
            return false;
        }
    }

    private DirectBuffer receive(DataInputStream in) throws IOException {
        int length = Integer.reverseBytes(in.readInt());
        byte[] header = new byte[Integer.reverseBytes(in.readInt())];
        in.readFully(header);
        in.skipNBytes((long) length - Integer.BYTES - header.length);
        DirectBuffer reply = Buffers.wrap(header);
        replies.merge(FrameDescriptor.templateId(reply, 0), header, (a, b) -> a.length >= b.length ? a : b);
        return reply;
    }

    long allocatedBytes() {
        return Arrays.stream(THREADS.getThreadAllocatedBytes(threadIds)).sum();
    }

    void assertNotFailed() {
        for (Broker broker : cluster.running()) {
            BrokerState state = broker.state();
            if (state.status() == BrokerState.Status.FAILED) {
                throw new AssertionError(state.reason(), state.cause().orElse(null));
            }
        }
    }

    /** Checks that no log has failed, and that a new topic accepts a record. */
    void assertServing() {
        assertNotFailed();
        assertEquals(0L, cluster.broker(1).counters().get("partitions.failed"));
        try (Client client = Client.connect(cluster.addresses())) {
            client.admin()
                    .createTopic(NewTopic.builder("afterwards")
                            .assignment(List.of(List.of(1)))
                            .minIsr(1)
                            .build());
            cluster.awaitSettled("afterwards");
            assertEquals(
                    0,
                    client.producer()
                            .send("afterwards", null, new byte[1])
                            .join()
                            .offset());
        }
    }

    @Override
    public void close() {
        // A handover would time out, because the real controller is superseded by the fuzzed one.
        cluster.abort(1);
        cluster.abort(2);
        cluster.close();
    }
}
