package io.tidemark.jmh.cluster;

import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The load that one thread sends to a new topic. The text form is {@code PACE:VALUE_BYTES:PARTITIONS:OPTION}, with the
 * suffix {@code :cloud} for the cloud disk.
 */
public record Load(Pace pace, int valueBytes, int partitions, Option option, Disk disk) {
    /** The records in flight with {@link Pace#CONCURRENT}. */
    static final int CONCURRENT_RECORDS = 64;

    /** When the next record is sent. */
    public enum Pace {
        /** As soon as the client accepts it. */
        THROUGHPUT,
        /** The same, with random keys, and with the default batching of Kafka's producer. */
        BULK,
        /** When fewer than 64 are in flight. Keys and batching are the same. */
        CONCURRENT,
        /** When the previous one is acknowledged. */
        ONE_IN_FLIGHT,
        /** 2,000 records per second, on a schedule that does not depend on acknowledgements. */
        FIXED_RATE,
        /** 50 MB/s, on such a schedule. */
        STEADY,
        /** When a consumer has received the previous one. */
        END_TO_END,
        /** Five per second. Each of 1,000 clients consumes all of them. */
        FAN_OUT,
        /** All at first. A consumer then reads them again and again. */
        CONSUME,
        /** All at first, to two replicas. A third replica then copies them. */
        CATCH_UP,
        /** One to each partition, after a broker has been killed. */
        FAILOVER,
        /** The same, but the comparison takes only the first sample. */
        FIRST_FAILOVER,
        /** One to each partition, after the broker with their only replicas has been killed and started again. */
        RESTART,
        /** One per second to each partition, while a member joins a group of Kafka's consumers. */
        JOIN,
        /** 25 per second, while five instances of a listener are replaced. */
        ROLL,
        /** 100 per second to random partitions, all of which one consumer reads. */
        QUIET,
        /** As Kafka's producer performance test sends them. Its consumer performance test then reads them. */
        TOOLS
    }

    /** A change to the records or the configuration. A probe sends 100 B at a fixed rate to another topic. */
    public enum Option {
        /** The system's default durability: Tidemark, BookKeeper and JRaft fsync, and Kafka and Aeron do not. */
        NONE,
        /** Tidemark and JRaft: replicas acknowledge without an fsync. */
        REPLICATED,
        /** Kafka: the topic has {@code flush.messages=1}. */
        FLUSH_EACH,
        /** Aeron: idle threads yield and never park. */
        YIELD,
        /** Each partition keeps 256 MiB in segments of 128 MiB. With a probe. */
        RETENTION,
        /** Tidemark: the producer has a client of its own, so that it does not queue behind another load. */
        OWN_CLIENT,
        /** Kafka's clients, also on Tidemark. */
        KAFKA_CLIENT,
        /** The same, with the default batch size and linger of Kafka's producer. */
        KAFKA_DEFAULTS,
        /** Spring: the listeners have {@code group.protocol=consumer}. */
        CONSUMER_PROTOCOL,
        /** Tidemark, one in flight: a transaction with one record for each partition. */
        TRANSACTION,
        /** Each record is a command with an increment of a counter per 8 B. */
        COUNTER,
        /** Linearizable reads of such a counter. */
        COUNTER_READ;

        boolean isCounter() {
            return compareTo(COUNTER) >= 0;
        }
    }

    /** Where the nodes' fsyncs go. */
    public enum Disk {
        LOCAL,
        /** The local disk, whose fsyncs {@link CloudDisk} delays. */
        CLOUD
    }

    public Load(Pace pace, int valueBytes, int partitions, Option option) {
        this(pace, valueBytes, partitions, option, Disk.LOCAL);
    }

    public Load {
        if ((pace == Pace.FIXED_RATE || pace == Pace.STEADY) && partitions != 1) {
            throw new IllegalArgumentException("a fixed rate needs the ordered acknowledgements of one partition");
        }
    }

    static Load parse(String text) {
        String[] parts = text.toUpperCase(Locale.ROOT).split(":", -1);
        if (parts.length != 4 && parts.length != 5) {
            throw new IllegalArgumentException("expected PACE:VALUE_BYTES:PARTITIONS:OPTION[:DISK]: load=" + text);
        }
        return new Load(
                Pace.valueOf(parts[0]),
                Integer.parseInt(parts[1]),
                Integer.parseInt(parts[2]),
                Option.valueOf(parts[3]),
                parts.length == 5 ? Disk.valueOf(parts[4]) : Disk.LOCAL);
    }

    public Load with(Option other) {
        return new Load(pace, valueBytes, partitions, other, disk);
    }

    int replicas() {
        return switch (pace) {
            case CATCH_UP -> Startup.NODES - 1;
            // Replication of so many small batches would saturate two cores, and hide a pause.
            case JOIN -> 1;
            case RESTART -> 1;
            default -> Startup.NODES;
        };
    }

    /** Returns whether the load uses Kafka's clients on Tidemark too. */
    public boolean usesKafkaClients() {
        return pace == Pace.JOIN
                || pace == Pace.TOOLS
                || option == Option.KAFKA_CLIENT
                || option == Option.KAFKA_DEFAULTS;
    }

    /** Returns whether the load needs a {@link RunningCluster.TopicSender}. */
    boolean needsTopic() {
        return pace.compareTo(Pace.END_TO_END) >= 0;
    }

    boolean isBatched() {
        return pace == Pace.THROUGHPUT
                || pace == Pace.BULK
                || pace == Pace.STEADY
                || pace == Pace.CONSUME
                || pace == Pace.CATCH_UP;
    }

    boolean hasKafkaDefaults() {
        return option == Option.KAFKA_DEFAULTS || hasKeys();
    }

    private boolean hasKeys() {
        return pace == Pace.BULK || pace == Pace.CONCURRENT;
    }

    boolean isScheduled() {
        return pace == Pace.FIXED_RATE || pace == Pace.STEADY;
    }

    long intervalNs() {
        return pace == Pace.STEADY ? valueBytes * 20L : 500_000;
    }

    static Load probe() {
        return new Load(Pace.FIXED_RATE, 100, 1, Option.OWN_CLIENT);
    }

    Map<String, String> topicSettings() {
        return switch (option) {
            case RETENTION ->
                Map.of("retention.bytes", Integer.toString(256 << 20), "segment.bytes", Integer.toString(128 << 20));
            case FLUSH_EACH -> Map.of("flush.messages", "1");
            default -> Map.of();
        };
    }

    int keyBytes() {
        return hasKeys() ? Long.BYTES : 0;
    }

    /** Returns the key of one record after the other, which is null for a load without keys. */
    Supplier<byte @Nullable []> newKeys() {
        if (!hasKeys()) {
            return () -> null;
        }
        SplittableRandom random = new SplittableRandom(1);
        return () -> {
            byte[] key = new byte[keyBytes()];
            random.nextBytes(key);
            return key;
        };
    }

    byte[] newValue() {
        byte[] value = new byte[valueBytes];
        if (option.isCounter()) {
            for (ByteBuffer increments = ByteBuffer.wrap(value); increments.hasRemaining(); ) {
                increments.putLong(1);
            }
        } else {
            new SplittableRandom(1).nextBytes(value);
        }
        return value;
    }

    @Override
    public String toString() {
        String suffix = disk == Disk.LOCAL ? "" : ":" + disk;
        return (pace + ":" + valueBytes + ":" + partitions + ":" + option + suffix).toLowerCase(Locale.ROOT);
    }
}
