package io.tidemark.wire;

import static io.tidemark.wire.FrameDescriptor.BYTE_ORDER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.sbe.FetchRequestEncoder;
import io.tidemark.wire.sbe.MessageHeaderEncoder;
import io.tidemark.wire.sbe.OffsetsRequestEncoder;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import javax.xml.parsers.DocumentBuilderFactory;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Element;
import org.w3c.dom.Node;
import org.w3c.dom.NodeList;

class MessageShapeTest {
    private static final Map<String, Integer> SIZES =
            Map.of("int64", 8, "int32", 4, "int16", 2, "uint16", 2, "uint8", 1, "int8", 1);

    private final MutableDirectBuffer bytes = Buffers.expandable(128);
    private int at;

    private static MessageShape parse(Element element, int version) {
        int blockLength = 0;
        List<MessageShape> groups = new ArrayList<>();
        List<String> data = new ArrayList<>();
        NodeList children = element.getChildNodes();
        for (int i = 0; i < children.getLength(); i++) {
            Node child = children.item(i);
            if (child instanceof Element field && since(field) <= version) {
                switch (field.getTagName()) {
                    case "field" -> blockLength += SIZES.getOrDefault(field.getAttribute("type"), 0);
                    case "group" -> groups.add(parse(field, version));
                    case "data" -> data.add(field.getAttribute("name"));
                    default -> throw new AssertionError(field.getTagName());
                }
            }
        }
        return new MessageShape(element.getAttribute("name"), blockLength, groups, data);
    }

    private static int since(Element element) {
        return Integer.parseInt("0" + element.getAttribute("sinceVersion"));
    }

    @Test
    void shouldHaveTheShapesOfTheSchema() throws Exception {
        for (int version = Schema.OLDEST_VERSION; version <= Schema.VERSION; version++) {
            assertEquals(parseSchema(version), Schema.messages(version), "version=" + version);
        }
    }

    // An older reader walks its own layout, so it must find its groups and data where it expects them.
    @Test
    void shouldAddOnlyWhatOlderReadersCanSkip() {
        for (int version = Schema.OLDEST_VERSION; version < Schema.VERSION; version++) {
            List<MessageShape> older = Schema.messages(version);
            for (int i = 0; i < older.size(); i++) {
                assertExtends(older.get(i), MessageShape.all().get(i), false);
            }
        }
    }

    private static void assertExtends(MessageShape older, MessageShape newer, boolean isEntry) {
        assertEquals(older.name(), newer.name());
        assertEquals(
                older.data(),
                isEntry ? newer.data() : newer.data().subList(0, older.data().size()),
                older.name());
        if (isEntry || !older.data().isEmpty()) {
            assertEquals(older.groups().size(), newer.groups().size(), "groups of " + older.name());
        }
        for (int i = 0; i < older.groups().size(); i++) {
            assertExtends(older.groups().get(i), newer.groups().get(i), true);
        }
    }

    @Test
    void shouldLeaveWhatALaterVersionAddsOutOfAShape() {
        Schema.Layout layout =
                new Schema.Layout(7, "M").fields(8).since(8).fields(4).data("added");
        assertEquals(new MessageShape("M", 8, List.of(), List.of()), layout.build());
    }

    private static List<MessageShape> parseSchema(int version) throws Exception {
        List<MessageShape> shapes = new ArrayList<>();
        try (InputStream schema = MessageShape.class.getResourceAsStream("/tidemark-wire.xml")) {
            NodeList messages = DocumentBuilderFactory.newInstance()
                    .newDocumentBuilder()
                    .parse(schema)
                    .getElementsByTagName("sbe:message");
            for (int i = 0; i < messages.getLength(); i++) {
                Element message = (Element) messages.item(i);
                assertEquals(String.valueOf(i + 1), message.getAttribute("id"));
                if (since(message) <= version) {
                    shapes.add(parse(message, version));
                }
            }
        }
        return shapes;
    }

    private void putRandom(MessageShape shape, SplittableRandom random) {
        for (int i = 0; i < shape.blockLength(); i++) {
            bytes.putByte(at++, (byte) random.nextInt());
        }
        for (MessageShape group : shape.groups()) {
            int count = random.nextInt(4);
            bytes.putShort(at, (short) group.blockLength(), BYTE_ORDER);
            bytes.putShort(at + 2, (short) count, BYTE_ORDER);
            at += 4;
            for (int i = 0; i < count; i++) {
                putRandom(group, random);
            }
        }
        for (String ignored : shape.data()) {
            int length = random.nextInt(6);
            bytes.putInt(at, length, BYTE_ORDER);
            bytes.setMemory(at + 4, length, (byte) 'x');
            at += 4 + length;
        }
    }

    private int putMessage(int templateId, SplittableRandom random) {
        int version = random.nextInt(Schema.OLDEST_VERSION, Schema.VERSION + 1);
        return putMessage(templateId, Schema.hasMessage(version, templateId) ? version : Schema.VERSION, random);
    }

    private int putMessage(int templateId, int version, SplittableRandom random) {
        MessageShape shape = Schema.messages(version).get(templateId - 1);
        new MessageHeaderEncoder()
                .wrap(bytes, 0)
                .blockLength(shape.blockLength())
                .templateId(templateId)
                .schemaId(901)
                .version(version);
        at = MessageHeaderEncoder.ENCODED_LENGTH;
        putRandom(shape, random);
        return at;
    }

    private static int decodeToTheEnd(int templateId, DirectBuffer buffer, int index, int length) throws Exception {
        String name = MessageShape.all().get(templateId - 1).name();
        String method = Character.toLowerCase(name.charAt(0)) + name.substring(1);
        try {
            Object decoder = MessageReader.class
                    .getMethod(method, DirectBuffer.class, int.class, int.class)
                    .invoke(new MessageReader(), buffer, index, length);
            Class<?> type = decoder.getClass();
            type.getMethod("sbeSkip").invoke(decoder);
            return (int) type.getMethod("limit").invoke(decoder);
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof WireFormatException rejected) {
                throw rejected;
            }
            throw e;
        }
    }

    // Every message that is whole is accepted, and its decoder ends where the frame does.
    @Test
    void shouldAcceptWholeMessages() throws Exception {
        for (long seed = 1; seed <= 200; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            for (int templateId = 1; templateId <= MessageShape.all().size(); templateId++) {
                int length = putMessage(templateId, random);
                MutableDirectBuffer exact = Buffers.wrap(bytes.byteArray(), 0, length);
                assertEquals(length, decodeToTheEnd(templateId, exact, 0, length), "seed=" + seed);
            }
        }
    }

    // F10: unknown trailing fields are skipped.
    @Test
    void shouldReadMessagesOfALaterVersion() throws Exception {
        for (long seed = 1; seed <= 200; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            for (int templateId = 1; templateId <= MessageShape.all().size(); templateId++) {
                int length = putMessage(templateId, Schema.VERSION, random);
                byte[] later = LaterVersion.of(bytes, 0, length, random);
                assertTrue(later.length > length);
                int end = decodeToTheEnd(templateId, Buffers.wrap(later), 0, later.length);
                assertTrue(end <= later.length, "seed=" + seed + ", templateId=" + templateId);
            }
        }
        MessageWriter writer = new MessageWriter();
        writer.metadataRequest()
                .correlationId(5)
                .topicsCount(2)
                .next()
                .name("a")
                .next()
                .name("bé");
        byte[] later = LaterVersion.of(writer.buffer(), 0, writer.length(), new SplittableRandom(1));
        var decoder = new MessageReader().metadataRequest(Buffers.wrap(later), 0, later.length);
        assertEquals(5, decoder.correlationId());
        var topics = decoder.topics();
        assertEquals("a", topics.next().name());
        assertEquals("bé", topics.next().name());
    }

    // Later versions only add fields, so a shorter block is invalid.
    @Test
    void shouldRejectALaterVersionThatLacksFields() {
        MessageWriter writer = new MessageWriter();
        writer.offsetsRequest();
        writer.buffer().putShort(0, (short) 31, BYTE_ORDER);
        writer.buffer().putShort(6, (short) (Schema.VERSION + 1), BYTE_ORDER);
        assertEquals(
                "invalid message header: message=OffsetsRequest, field=blockLength, value=31, expected="
                        + OffsetsRequestEncoder.BLOCK_LENGTH,
                assertThrows(
                                WireFormatException.class,
                                () -> new MessageReader().offsetsRequest(writer.buffer(), 0, writer.length()))
                        .getMessage());
    }

    // A truncated or mutated message is either rejected or decodes within its frame.
    @Test
    void shouldNeverReadOutsideTheFrameWhateverTheBytes() throws Exception {
        int rejected = 0;
        for (long seed = 1; seed <= 2_000; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            int templateId = 1 + random.nextInt(MessageShape.all().size());
            int length = putMessage(templateId, random);
            int cut = random.nextInt(3) == 0 ? random.nextInt(length + 1) : length;
            for (int i = random.nextInt(4); i > 0; i--) {
                bytes.putByte(random.nextInt(length), (byte) random.nextInt());
            }
            // The frame ends where the memory ends, so that a read beyond it would throw something else.
            MutableDirectBuffer exact = Buffers.wrap(java.util.Arrays.copyOf(bytes.byteArray(), cut));
            try {
                int end = decodeToTheEnd(templateId, exact, 0, cut);
                boolean isLater = FrameDescriptor.schemaVersion(exact, 0) > Schema.VERSION;
                assertTrue(end == cut || (isLater && end < cut), "seed=" + seed);
            } catch (OldPeerException e) {
                assertTrue(FrameDescriptor.schemaVersion(exact, 0) < Schema.OLDEST_VERSION, "seed=" + seed);
            } catch (WireFormatException e) {
                rejected++;
                String name = MessageShape.all().get(templateId - 1).name();
                assertTrue(String.valueOf(e.getMessage()).contains("message=" + name), "seed=" + seed + ", " + e);
                assertTrue(String.valueOf(e.getMessage()).contains("field="), "seed=" + seed + ", " + e);
            }
        }
        assertTrue(rejected > 500, "rejected=" + rejected);
    }

    @Test
    void shouldNameMessageAndField() {
        MessageWriter writer = new MessageWriter();
        MessageReader reader = new MessageReader();
        writer.fetchRequest().partitionsCount(0);
        // The count of the partitions group lies after the header and the block.
        writer.buffer().putShort(8 + FetchRequestEncoder.BLOCK_LENGTH + 2, (short) 1000, BYTE_ORDER);
        int length = 8 + FetchRequestEncoder.BLOCK_LENGTH + 4 + 44 + 4;
        assertEquals(
                "message extends beyond its frame: message=FetchRequest, field=partitions.numInGroup=1000,"
                        + " neededBytes=" + 1000 * FetchRequestEncoder.PartitionsEncoder.sbeBlockLength()
                        + ", bytesLeft=48",
                assertThrows(WireFormatException.class, () -> reader.fetchRequest(writer.buffer(), 0, length))
                        .getMessage());
        writer.hello();
        writer.buffer().putShort(4, (short) 7, BYTE_ORDER);
        assertEquals(
                "invalid message header: message=Hello, field=schemaId, value=7, expected=901",
                assertThrows(WireFormatException.class, () -> reader.hello(writer.buffer(), 0, writer.length()))
                        .getMessage());
        assertThrows(WireFormatException.class, () -> reader.hello(Buffers.wrap(new byte[7]), 0, 7));
        assertThrows(WireFormatException.class, () -> Role.of(4));
    }

    @Test
    void shouldReadWhatWasWritten() {
        MessageWriter writer = new MessageWriter();
        writer.metadataRequest()
                .correlationId(5)
                .topicsCount(2)
                .next()
                .name("a")
                .next()
                .name("bé");
        var decoder = new MessageReader().metadataRequest(writer.buffer(), 0, writer.length());
        assertEquals(5, decoder.correlationId());
        var topics = decoder.topics();
        assertEquals("a", topics.next().name());
        assertEquals("bé", topics.next().name());
        assertEquals(writer.length(), writer.copy().length);
    }

    // Codes are dense, stable in number, and an unknown one reads as INTERNAL.
    @Test
    void shouldMapErrorCodes() {
        for (ErrorCode code : ErrorCode.values()) {
            assertEquals(code, ErrorCode.of(code.code()));
            assertTrue(!code.text().isBlank());
        }
        assertEquals(ErrorCode.INTERNAL, ErrorCode.of((short) 999));
        assertEquals(ErrorCode.INTERNAL, ErrorCode.of((short) -1));
        assertEquals(28, ErrorCode.INTERNAL.code());
    }
}
