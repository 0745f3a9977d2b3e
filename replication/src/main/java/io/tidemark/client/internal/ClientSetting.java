package io.tidemark.client.internal;

import io.tidemark.client.Acks;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.ReadFrom;
import io.tidemark.log.Compression;
import io.tidemark.log.setting.Setting;
import io.tidemark.log.setting.Setting.Section;
import io.tidemark.text.SettingText;
import io.tidemark.transport.IdleYield;
import io.tidemark.wire.TransactionRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The settings of clients, producers and consumers that have a properties key. */
public final class ClientSetting {
    public static final Section CLIENT = new Section("Client");
    private static final Section PRODUCER = new Section("Producer");
    private static final Section CONSUMER = new Section("Consumer");

    /** Filled in declaration order during class initialization, and never changed afterwards. */
    private static final List<Setting<?>> ALL = new ArrayList<>();

    public static final Setting<Duration> CONNECT_TIMEOUT =
            add(CLIENT.define("socket.connection.setup.timeout.ms", Duration.ofSeconds(10))
                    .setBy("connectTimeout")
                    .describedAs("The maximum time to reach the first broker"));
    public static final Setting<Duration> REQUEST_TIMEOUT =
            add(CLIENT.define("request.timeout.ms", Duration.ofSeconds(30))
                    .setBy("requestTimeout")
                    .describedAs("The maximum wait for a reply or an `Admin` call"));
    public static final Setting<Long> PREFETCH_BYTES = add(CLIENT.define("fetch.max.bytes", defaultPrefetchBytes())
            .setBy("prefetchBytes")
            .between(0L, 1L << 40)
            .defaultInWords("About 3% of the maximum heap, from 4 to 64 MiB")
            .describedAs("The heap for records that the client's consumers have fetched or requested, which one"
                    + " larger batch may exceed"));
    public static final Setting<Duration> IDLE_YIELD = add(CLIENT.define("idle.yield.us", Duration.ZERO)
            .setBy("idleYield")
            .between(Duration.ZERO, IdleYield.MAX)
            .describedAs("How long the client's thread, and a caller that waits for a send's future, yield"
                    + " before they park. For an embedded client, 0 means its broker's setting"));

    public static final Setting<Acks> ACKS = add(PRODUCER.define("acks", Acks.ALL)
            .setBy("acks")
            .describedAs("Which replicas must have a record before it is acknowledged"));
    public static final Setting<Duration> DELIVERY_TIMEOUT =
            add(PRODUCER.define("delivery.timeout.ms", Duration.ofMinutes(2))
                    .setBy("deliveryTimeout")
                    .describedAs("The maximum time from a send to its completion, including retries"));
    public static final Setting<Duration> LINGER = add(PRODUCER.define("linger.ms", Duration.ZERO)
            .setBy("linger")
            .describedAs("How long a batch waits for more records, capped at half of the delivery timeout. With"
                    + " 0, batches still fill while five are in flight"));
    public static final Setting<Duration> BLOCK_TIMEOUT = add(PRODUCER.define("max.block.ms", Duration.ofSeconds(60))
            .setBy("blockTimeout")
            .describedAs("How long a send may block for memory or a topic's first metadata. A send from a"
                    + " callback never blocks"));
    public static final Setting<Integer> BATCH_BYTES = add(PRODUCER.define("batch.size", 64 * 1024)
            .setBy("batchBytes")
            .between(1024, 8 << 20)
            .describedAs("The size of a batch, which a single record may exceed. Unless it is set, batches grow"
                    + " while a partition has a backlog"));
    public static final Setting<Long> BUFFER_BYTES = add(PRODUCER.define("buffer.memory", 32L * 1024 * 1024)
            .setBy("bufferBytes")
            .describedAs("The direct memory for incomplete sends"));
    public static final Setting<Integer> RETRIES = add(PRODUCER.define("retries", Integer.MAX_VALUE)
            .setBy("retries")
            .describedAs("How often a failed batch is sent again within the delivery timeout. Waiting for a"
                    + " leader or a connection does not count"));
    public static final Setting<Boolean> IDEMPOTENT = add(PRODUCER.define("enable.idempotence", true)
            .setBy("idempotent")
            .describedAs("Whether retried batches are deduplicated; applies only with acks ALL"));
    public static final Setting<Compression> COMPRESSION = add(PRODUCER.define("compression.type", Compression.NONE)
            .setBy("compression")
            .describedAs("The codec, applied in the background. A batch that would not shrink is sent"
                    + " uncompressed. SNAPPY, LZ4 and ZSTD need their libraries on producers, brokers and"
                    + " consumers"));
    public static final Setting<String> PARTITIONER = add(PRODUCER.define("partitioner.class", "")
            .setBy("partitioner")
            .describedAs("Selects partitions in place of the key's hash and round-robin"));
    public static final Setting<String> TRANSACTIONAL_ID = add(PRODUCER.define("transactional.id", "")
            .setBy("transactionalId")
            .describedAs("The name under which the producer runs transactions, with 1 to 1,024 characters. It"
                    + " needs idempotence and acks ALL. Opening a producer fences the earlier ones of that"
                    + " name, and aborts their open transaction"));
    public static final Setting<Duration> TRANSACTION_TIMEOUT =
            add(PRODUCER.define("transaction.timeout.ms", Duration.ofSeconds(60))
                    .setBy("transactionTimeout")
                    .between(Duration.ofMillis(1), Duration.ofMillis(TransactionRequest.TIMEOUT_MAX_MS))
                    .describedAs("The time after which the brokers abort an open transaction. It counts from the first"
                            + " send, and starts again if the coordinator moves"));

    public static final Setting<Integer> FETCH_MAX_BYTES = add(CONSUMER.define("max.partition.fetch.bytes", 1024 * 1024)
            .setBy("fetchMaxBytes")
            .between(1024, 8 << 20)
            .describedAs("The maximum bytes per fetch and partition, which a single batch may exceed"));
    public static final Setting<Duration> FETCH_MAX_WAIT = add(CONSUMER.define(
                    "fetch.max.wait.ms", Duration.ofMillis(500))
            .setBy("fetchMaxWait")
            .describedAs("How long a broker waits for new records before it sends an empty reply: 0 to 1 min."
                    + " With 100 or more partitions, quiet ones wait up to 10 s. A new record always ends the wait"));
    public static final Setting<String> MAX_POLL_RECORDS = add(CONSUMER.define("max.poll.records", "")
            .setBy("maxPollRecords")
            .defaultInWords("500 with a group id, otherwise no limit")
            .describedAs("The maximum number of records per poll"));
    public static final Setting<OffsetReset> AUTO_OFFSET_RESET =
            add(CONSUMER.define("auto.offset.reset", OffsetReset.DEFAULT)
                    .setBy("autoOffsetReset")
                    .describedAs("Where to read when there is no valid position"));
    public static final Setting<Boolean> READ_IN_PLACE = add(CONSUMER.define("read.in.place", false)
            .setBy("readInPlace")
            .describedAs("Whether the handler of an embedded consumer reads the mapped segment instead of a copy"
                    + " of the batch, and so keeps that segment on disk while it blocks"));
    public static final Setting<String> GROUP_ID = add(CONSUMER.define("group.id", "")
            .setBy("groupId")
            .describedAs("The group to join and to commit for, with up to 255 bytes"));
    public static final Setting<String> GROUP_INSTANCE_ID = add(CONSUMER.define("group.instance.id", "")
            .setBy("groupInstanceId")
            .describedAs("A name, unique in the group, under which a restarted member gets its partitions back"));
    public static final Setting<Duration> SESSION_TIMEOUT =
            add(CONSUMER.define("session.timeout.ms", Duration.ofSeconds(10))
                    .setBy("sessionTimeout")
                    .between(Duration.ofMillis(100), Duration.ofMinutes(30))
                    .describedAs("How long the group waits for a heartbeat before it removes the member"));
    public static final Setting<Duration> HEARTBEAT_INTERVAL =
            add(CONSUMER.define("heartbeat.interval.ms", Duration.ofMillis(500))
                    .setBy("heartbeatInterval")
                    .describedAs("The time between heartbeats, capped at a third of the session timeout"));
    public static final Setting<Duration> MAX_POLL_INTERVAL =
            add(CONSUMER.define("max.poll.interval.ms", Duration.ofMinutes(5))
                    .setBy("maxPollInterval")
                    .describedAs("How long a member may go without polling before it leaves the group"));
    public static final Setting<Boolean> ENABLE_AUTO_COMMIT = add(CONSUMER.define("enable.auto.commit", false)
            .setBy("enableAutoCommit")
            .describedAs("Whether `poll` and `close` commit the records of earlier polls"));
    public static final Setting<Duration> AUTO_COMMIT_INTERVAL =
            add(CONSUMER.define("auto.commit.interval.ms", Duration.ofSeconds(5))
                    .setBy("autoCommitInterval")
                    .describedAs("The time between automatic commits"));
    public static final Setting<ReadFrom> READ_FROM = add(
            CONSUMER.define("read.from", ReadFrom.LEADER).setBy("readFrom").describedAs("The replica to read from"));
    public static final Setting<String> CLIENT_RACK = add(CONSUMER.define("client.rack", "")
            .setBy("clientRack")
            .defaultInWords("That of the embedded broker, if any")
            .describedAs("The rack that `NEAREST` prefers. A consumer that reads from the leader ignores it,"
                    + " with a warning"));
    public static final Setting<IsolationLevel> ISOLATION_LEVEL =
            add(CONSUMER.define("isolation.level", IsolationLevel.READ_COMMITTED)
                    .setBy("isolationLevel")
                    .describedAs("Which records of transactions are read"));

    private ClientSetting() {}

    public static List<Setting<?>> all() {
        return List.copyOf(ALL);
    }

    /** Adds a problem if the value is null or out of range. */
    public static <T> void check(Setting<T> setting, @Nullable T value, List<String> problems) {
        Setting.Range<T> range = setting.range();
        if (value == null || (range != null && !range.contains(value))) {
            problems.add(setting.method() + "=" + value + ", allowed: " + new SettingText(setting).range());
        }
    }

    /** Small, because a JVM may have many clients. */
    private static long defaultPrefetchBytes() {
        return Math.max(4L << 20, Math.min(64L << 20, Runtime.getRuntime().maxMemory() / 32));
    }

    private static <T> Setting<T> add(Setting<T> setting) {
        ALL.add(setting);
        return setting;
    }
}
