package io.tidemark.tools.compat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.coordination.Await;
import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Reconcile;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Role;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;
import org.w3c.dom.Element;
import org.w3c.dom.Node;
import org.w3c.dom.NodeList;

/**
 * Builds, sends and decodes wire frames. A frame is passed as hexadecimal text. The file {@code frames.txt} has a frame
 * of every message, and {@code reconcile.txt} the heartbeat of an incremental group.
 */
final class SampleFrames {
    private static final HexFormat HEX = HexFormat.of();
    private static final String EXCHANGE = "exchange.txt";

    private SampleFrames() {}

    /** Returns a line for each message of the schema: name, frame and decoded fields, separated by tabs. */
    static List<String> everyMessage() throws Exception {
        List<String> lines = new ArrayList<>();
        try (InputStream schema = MessageWriter.class.getResourceAsStream("/tidemark-wire.xml")) {
            NodeList messages = DocumentBuilderFactory.newInstance()
                    .newDocumentBuilder()
                    .parse(schema)
                    .getElementsByTagName("sbe:message");
            for (int i = 0; i < messages.getLength(); i++) {
                Element message = (Element) messages.item(i);
                String type = message.getAttribute("name");
                String name = Character.toLowerCase(type.charAt(0)) + type.substring(1);
                MessageWriter writer = new MessageWriter();
                fill(MessageWriter.class.getMethod(name).invoke(writer), message, new Random(i));
                String frame = frame(writer, "");
                lines.add(name + "\t" + frame + "\t" + String.join("\t", fields(name, frame)));
            }
        }
        return lines;
    }

    /** Returns a heartbeat of Kafka's consumer protocol with every part of a subscription. */
    static GroupRequest reconcile() {
        List<GroupRequest.Entry> parts = Stream.of(
                        Reconcile.NAMES, Reconcile.MATCHES, Reconcile.PATTERN, Reconcile.ASSIGNOR, Reconcile.RACK)
                .map(part -> new GroupRequest.Entry(part, ("of" + part).getBytes(UTF_8)))
                .toList();
        return new Reconcile(
                new GroupRequest.Join("billing", "member-1", "host-1", "shop", 45_000, 300_000, "consumer", parts),
                Reconcile.AWAY,
                "owned".getBytes(UTF_8));
    }

    static @Nullable GroupRequest groupRequest(String frame) {
        DirectBuffer buffer = Buffers.wrap(HEX.parseHex(frame));
        return GroupCodec.decode(
                new MessageReader().groupRequest(buffer, FrameDescriptor.HEADER_OFFSET, headerLength(frame)));
    }

    static GroupReply groupReply(String frame) {
        DirectBuffer buffer = Buffers.wrap(HEX.parseHex(frame));
        return GroupCodec.decode(
                new MessageReader().groupReply(buffer, FrameDescriptor.HEADER_OFFSET, headerLength(frame)));
    }

    /** Returns the counters in a DescribeBroker reply. */
    static Map<String, Long> counters(String frame) {
        DirectBuffer buffer = Buffers.wrap(HEX.parseHex(frame));
        Map<String, Long> counters = new HashMap<>();
        new MessageReader()
                .describeBrokerReply(buffer, FrameDescriptor.HEADER_OFFSET, headerLength(frame))
                .counters()
                .forEach(counter -> {
                    long value = counter.value();
                    counters.put(counter.name(), value);
                });
        return counters;
    }

    /** Gives every field a random value of its full width, and every group two entries. */
    private static void fill(Object encoder, Element parent, Random random) throws ReflectiveOperationException {
        Class<?> codec = encoder.getClass();
        for (Node node = parent.getFirstChild(); node != null; node = node.getNextSibling()) {
            if (!(node instanceof Element field)) {
                continue;
            }
            String name = field.getAttribute("name");
            long value = random.nextLong();
            switch (field.getAttribute("type")) {
                case "int8" -> codec.getMethod(name, byte.class).invoke(encoder, (byte) value);
                case "uint8", "int16" -> codec.getMethod(name, short.class).invoke(encoder, (short) value);
                case "uint16", "int32" -> codec.getMethod(name, int.class).invoke(encoder, (int) value);
                case "int64" -> codec.getMethod(name, long.class).invoke(encoder, value);
                case "varString", "varData" -> {
                    byte[] bytes = (name + (short) value).getBytes(UTF_8);
                    String setter = "put" + Character.toUpperCase(name.charAt(0)) + name.substring(1);
                    codec.getMethod(setter, byte[].class, int.class, int.class).invoke(encoder, bytes, 0, bytes.length);
                }
                default -> {
                    Object group = codec.getMethod(name + "Count", int.class).invoke(encoder, 2);
                    for (int i = 0; i < 2; i++) {
                        fill(group.getClass().getMethod("next").invoke(group), field, random);
                    }
                }
            }
        }
    }

    /** Decodes a frame with the {@link MessageReader} method of the given name into name=value pairs. */
    static List<String> fields(String name, String frame) throws ReflectiveOperationException {
        DirectBuffer buffer = Buffers.wrap(HEX.parseHex(frame));
        String text = MessageReader.class
                .getMethod(name, DirectBuffer.class, int.class, int.class)
                .invoke(new MessageReader(), buffer, FrameDescriptor.HEADER_OFFSET, headerLength(frame))
                .toString();
        return List.of(text.substring(text.indexOf("):") + 2).split("[|,()\\[\\]]+", 0));
    }

    static String payload(String frame) {
        return frame.substring(2 * (FrameDescriptor.HEADER_OFFSET + headerLength(frame)));
    }

    private static int headerLength(String frame) {
        return Buffers.wrap(HEX.parseHex(frame))
                .getInt(FrameDescriptor.HEADER_LENGTH_OFFSET, FrameDescriptor.BYTE_ORDER);
    }

    static String frame(GroupRequest request) {
        MessageWriter writer = new MessageWriter();
        GroupCodec.encode(writer, 1, request);
        return frame(writer, "");
    }

    static String frame(MessageWriter writer, String payload) {
        byte[] lengths = ByteBuffer.allocate(FrameDescriptor.HEADER_OFFSET)
                .order(FrameDescriptor.BYTE_ORDER)
                .putInt((int) FrameDescriptor.frameLength(writer.length(), payload.length() / 2))
                .putInt(writer.length())
                .array();
        return HEX.formatHex(lengths) + HEX.formatHex(writer.copy()) + payload;
    }

    /** Writes {@code exchange.txt}, with a request that appends the first batch of a topic's partition 0 again. */
    static void writeBatch(Path directory, String address, UUID topicId) throws IOException {
        Files.write(directory.resolve(EXCHANGE), List.of(produce(topicId, firstBatch(address, topicId))));
    }

    /**
     * Returns the batch in the last line of {@code exchange.txt}. The requests in that file have the schema of their
     * release, which a broker may reject, so a test puts the batch into a request of today's.
     */
    static String releasedBatch(Path directory) throws IOException {
        List<String> requests = Files.readAllLines(directory.resolve(EXCHANGE));
        return payload(requests.get(requests.size() - 1));
    }

    /** Returns a request that appends the batch to partition 0. */
    static String produce(UUID topicId, String batch) {
        MessageWriter writer = new MessageWriter();
        writer.produceRequest()
                .correlationId(2)
                .topicIdHigh(topicId.getMostSignificantBits())
                .topicIdLow(topicId.getLeastSignificantBits())
                .partition(0)
                .leaderEpoch(-1)
                .acks((byte) -1)
                .timeoutMs(30_000);
        return frame(writer, batch);
    }

    /** Returns the conditional append with which a restore writes the first batch of partition 0. */
    static String restore(UUID topicId, String batch) {
        MessageWriter writer = new MessageWriter();
        writer.conditionalProduceRequest()
                .correlationId(2)
                .topicIdHigh(topicId.getMostSignificantBits())
                .topicIdLow(topicId.getLeastSignificantBits())
                .partition(0)
                .leaderEpoch(-1)
                .timeoutMs(30_000)
                .expectedOffset(0)
                .requiredEpoch(-1);
        return frame(writer, batch);
    }

    private static String firstBatch(String address, UUID topicId) throws IOException {
        return payload(exchange(address, read(topicId)));
    }

    private static String hello() {
        MessageWriter writer = new MessageWriter();
        writer.hello()
                .protocolVersion(FrameDescriptor.PROTOCOL_VERSION)
                .role((short) Role.CLIENT.code())
                .lane(0)
                .brokerId(-1)
                .incarnation(-1)
                .controllerEpoch(-1)
                .clusterId("");
        return frame(writer, "");
    }

    /** Returns a read from the start of partition 0, with the longest wait of a quiet partition. */
    static String read(UUID topicId) {
        MessageWriter writer = new MessageWriter();
        writer.consumeRequest()
                .correlationId(1)
                .topicIdHigh(topicId.getMostSignificantBits())
                .topicIdLow(topicId.getLeastSignificantBits())
                .partition(0)
                .leaderEpoch(-1)
                .fetchOffset(0)
                .maxBytes(4096)
                .maxWaitMs(10_000)
                .lastFetchedEpoch(-1);
        return frame(writer, "");
    }

    /** Sends the request over a new connection, and returns the reply. */
    static String exchange(String address, String request) throws IOException {
        URI broker = URI.create("tcp://" + address);
        try (Socket socket = new Socket(broker.getHost(), broker.getPort())) {
            socket.setSoTimeout((int) Await.DEADLINE.toMillis());
            exchange(socket, hello());
            return exchange(socket, request);
        }
    }

    private static String exchange(Socket socket, String request) throws IOException {
        socket.getOutputStream().write(HEX.parseHex(request));
        DataInputStream in = new DataInputStream(socket.getInputStream());
        int prefix = in.readInt();
        return HEX.toHexDigits(prefix) + HEX.formatHex(in.readNBytes(Integer.reverseBytes(prefix)));
    }
}
