package io.tidemark.wire;

import io.tidemark.log.TopicPartition;
import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jetbrains.annotations.ApiStatus;

/**
 * Kafka's encoding of subscriptions and assignments, so that its tools and clients can share a group. Writes version 0.
 * Later versions only append fields.
 */
@ApiStatus.Internal
public final class ConsumerProtocol {
    public static final String TYPE = "consumer";

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    private ConsumerProtocol() {
        // The version.
        putShort(0);
    }

    public static byte[] encodeSubscription(Collection<String> topics, int userData) {
        return encodeSubscription(topics, userData, RebalanceMark.NONE);
    }

    public static byte[] encodeSubscription(Collection<String> topics, int userData, RebalanceMark mark) {
        final ConsumerProtocol writer = new ConsumerProtocol();
        writer.putInt(topics.size());
        topics.forEach(writer::putString);
        writer.putInt(Integer.BYTES + mark.bytes().length);
        writer.putInt(userData);
        writer.out.writeBytes(mark.bytes());
        return writer.toBytes();
    }

    /** Returns the partition numbers of each topic, with the topics sorted. */
    public static Map<String, List<Integer>> byTopic(Collection<TopicPartition> partitions) {
        final Map<String, List<Integer>> byTopic = new TreeMap<>();
        partitions.forEach(name -> byTopic.computeIfAbsent(name.topic(), topic -> new ArrayList<>())
                .add(name.partition()));
        return byTopic;
    }

    public static byte[] encodeAssignment(Collection<TopicPartition> partitions) {
        final Map<String, List<Integer>> byTopic = byTopic(partitions);
        final ConsumerProtocol writer = new ConsumerProtocol();
        writer.putInt(byTopic.size());
        byTopic.forEach((topic, numbers) -> {
            writer.putString(topic);
            writer.putInt(numbers.size());
            numbers.forEach(writer::putInt);
        });
        // No user data.
        writer.putInt(-1);
        return writer.toBytes();
    }

    /** Returns the valid topic names; none if the bytes are malformed, so that one member cannot stop the group. */
    public static Set<String> decodeSubscription(byte[] bytes) {
        try {
            return decodeSubscriptionStrictly(bytes);
        } catch (IllegalArgumentException malformed) {
            return Set.of();
        }
    }

    /** Returns the valid topic names, or throws {@link IllegalArgumentException} if the bytes are malformed. */
    public static Set<String> decodeSubscriptionStrictly(byte[] bytes) {
        final Set<String> topics = new TreeSet<>();
        final ByteBuffer in = ByteBuffer.wrap(bytes);
        try {
            in.getShort();
            for (int count = in.getInt(); count > 0; count--) {
                topics.add(getString(in));
            }
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("truncated subscription: length=" + bytes.length, e);
        }
        topics.removeIf(topic -> !TopicPartition.isValidTopic(topic));
        return topics;
    }

    /** Throws {@link IllegalArgumentException} if the bytes are malformed. No bytes mean no partitions. */
    public static List<TopicPartition> decodeAssignment(byte[] bytes) {
        if (bytes.length == 0) {
            return new ArrayList<>();
        }
        final ByteBuffer in = ByteBuffer.wrap(bytes);
        try {
            in.getShort();
            return getPartitions(in);
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("truncated assignment: length=" + bytes.length, e);
        }
    }

    /** Returns the partitions that a cooperative member keeps while it joins. Version 0 ends before that list. */
    public static List<TopicPartition> decodeOwned(byte[] subscription) {
        try {
            return getPartitions(afterUserData(subscription));
        } catch (BufferUnderflowException | IllegalArgumentException absent) {
            return List.of();
        }
    }

    static ByteBuffer afterUserData(byte[] subscription) {
        final ByteBuffer in = ByteBuffer.wrap(subscription);
        in.getShort();
        for (int topics = in.getInt(); topics > 0; topics--) {
            getString(in);
        }
        final int userDataBytes = Math.max(0, in.getInt());
        return in.position(in.position() + userDataBytes);
    }

    private static List<TopicPartition> getPartitions(ByteBuffer in) {
        final List<TopicPartition> partitions = new ArrayList<>();
        for (int topics = in.getInt(); topics > 0; topics--) {
            final String topic = getString(in);
            for (int count = in.getInt(); count > 0; count--) {
                partitions.add(new TopicPartition(topic, in.getInt()));
            }
        }
        return partitions;
    }

    private static String getString(ByteBuffer in) {
        final byte[] text = new byte[Short.toUnsignedInt(in.getShort())];
        in.get(text);
        return new String(text, StandardCharsets.UTF_8);
    }

    private void putShort(int value) {
        out.write(value >>> Byte.SIZE);
        out.write(value);
    }

    private void putInt(int value) {
        putShort(value >>> Short.SIZE);
        putShort(value);
    }

    private void putString(String topic) {
        final byte[] text = topic.getBytes(StandardCharsets.UTF_8);
        putShort(text.length);
        out.writeBytes(text);
    }

    private byte[] toBytes() {
        return out.toByteArray();
    }
}
