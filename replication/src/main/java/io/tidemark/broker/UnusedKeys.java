package io.tidemark.broker;

import io.tidemark.controller.KafkaTopicSettings;
import io.tidemark.text.ConfigKeys;
import io.tidemark.text.Spelling;
import io.tidemark.wire.TransactionRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Decides whether a key that sets nothing is ignored with a warning or rejected. */
final class UnusedKeys {
    private static final int UNKNOWN_SHOWN_MAX = 5;
    private static final int TYPO_EDITS_MAX = 2;

    /** Kafka's keys for its own implementation, or for features whose absence loses no records and grants no access. */
    private static final Pattern TUNING = ConfigKeys.anyOf("""
            add.partitions.to.txn.* alter.log.dirs.* auto.include.jmx.reporter
            background.threads broker.heartbeat.interval.ms broker.id.generation.enable compression.*
            confluent.support.* controlled.shutdown.* controller.* fetch.max.bytes group.consumer.* group.coordinator.*
            group.max.* group.min.* group.share.* group.streams.*
            initial.broker.registration.timeout.ms inter.broker.protocol.version kafka.csv.* kafka.metrics.*
            log.cleaner.backoff.ms log.cleaner.enable log.cleaner.io.* log.cleaner.threads log.cleanup.interval.mins
            log.delete.delay.ms log.dir.failure.timeout.ms log.index.size.max.bytes log.initial.task.delay.ms
            log.message.downconversion.enable log.message.format.version log.preallocate
            log.retention.check.interval.ms log.roll.jitter.* log.segment.delete.delay.ms
            max.incremental.fetch.session.cache.slots max.request.partition.size.limit metadata.* metric.reporters
            metrics.* num.io.threads num.network.threads num.replica.* offset.metadata.max.bytes offsets.commit.*
            offsets.load.buffer.size offsets.retention.check.interval.ms offsets.topic.* process.roles producer.id.*
            queued.max.requests quota.window.* replica.fetch.* replica.socket.*
            replication.quota.* request.timeout.ms reserved.broker.max.id share.*
            socket.connection.setup.timeout.max.ms socket.listen.backlog.size socket.receive.buffer.bytes
            socket.request.max.bytes socket.send.buffer.bytes telemetry.max.bytes transaction.* transactional.*
            unclean.leader.election.interval.ms zookeeper.connection.timeout.ms zookeeper.max.in.flight.requests
            zookeeper.sync.time.ms *.checkpoint.interval.ms *.purgatory.purge.interval.requests
            """);

    /** Kafka's keys for limits and features that an operator relies on. */
    private static final Pattern UNSUPPORTED = ConfigKeys.anyOf("""
            *.policy.class.name client.quota.* config.providers* connection.failed.authentication.delay.ms
            control.plane.listener.name early.start.listeners log.local.retention.* log.message.timestamp.*.max.ms
            max.connection.creation.rate max.connections.per.ip.overrides quota.*.default remote.* *.per.topic
            """);

    /** The values that ask for what the broker does anyway. */
    private static final Map<String, String> SATISFIED = Map.of(
            "allow.everyone.if.no.acl.found",
            "false",
            "log.flush.interval.messages",
            KafkaTopicSettings.UNLIMITED,
            "log.message.timestamp.after.max.ms",
            KafkaTopicSettings.UNLIMITED,
            "log.message.timestamp.before.max.ms",
            KafkaTopicSettings.UNLIMITED,
            "log.message.timestamp.difference.max.ms",
            KafkaTopicSettings.UNLIMITED,
            "max.connection.creation.rate",
            Integer.toString(Integer.MAX_VALUE),
            "max.connections.per.ip.overrides",
            "",
            "remote.log.storage.system.enable",
            "false",
            "zookeeper.set.acl",
            "false",
            "zookeeper.ssl.client.enable",
            "false");

    private UnusedKeys() {}

    static void check(GivenProperties given, Collection<String> known) {
        List<String> ignored = new ArrayList<>();
        List<String> rejected = new ArrayList<>();
        for (String key : given.unread()) {
            String value = given.read(key);
            if (value.equalsIgnoreCase(SATISFIED.get(key))) {
                continue;
            }
            if (key.equals("log.flush.interval.messages")) {
                checkFlush(key, value, given);
            } else if (!ConfigKeys.isSecurity(key) && isTuning(key, known)) {
                ignored.add(key);
            } else if (UNSUPPORTED.matcher(key).matches()) {
                rejected.add("unsupported Kafka feature: key=" + key + " (remove it to run without the feature)");
            } else {
                rejected.add(ConfigKeys.unknown(key, value, known));
            }
        }
        rejected.stream().limit(UNKNOWN_SHOWN_MAX).forEach(given.problems()::add);
        if (rejected.size() > UNKNOWN_SHOWN_MAX) {
            given.problems().add("and " + (rejected.size() - UNKNOWN_SHOWN_MAX) + " more");
        }
        if (!ignored.isEmpty()) {
            given.warn("ignoring Kafka keys that have no meaning here: keys=" + ignored);
        }
        checkTransactionTimeout(given);
        checkRoles(given);
    }

    /** A pattern such as {@code transactional.*} also matches a misspelled {@code transactional.id.expiration.ms}. */
    private static boolean isTuning(String key, Collection<String> known) {
        return TUNING.matcher(key).matches()
                && Spelling.nearest(key, known, TYPO_EDITS_MAX).isEmpty();
    }

    /** Only the value 1 promises anything about an acknowledged record. */
    private static void checkFlush(String key, String value, GivenProperties given) {
        String problem = "logs are not fsynced by record count: " + key + "=" + value
                + "; remove it, because topics have durability=fsynced by default";
        if (value.matches("[2-9]|[1-9]\\d+")) {
            given.warn(problem);
        } else {
            given.problems().add(problem);
        }
    }

    /** When the broker rejects a producer's timeout, Kafka's clients blame this key. */
    private static void checkTransactionTimeout(GivenProperties given) {
        String value = given.read("transaction.max.timeout.ms");
        if (value.matches("\\+?\\d+") && Double.parseDouble(value) > TransactionRequest.TIMEOUT_MAX_MS) {
            given.warn("the limit of 24 hours on a transaction's timeout cannot be raised: transaction.max.timeout.ms="
                    + value + "; remove it, and set the producers' transaction.timeout.ms to at most "
                    + TransactionRequest.TIMEOUT_MAX_MS);
        }
    }

    private static void checkRoles(GivenProperties given) {
        String roles = given.read("process.roles");
        if (roles.equalsIgnoreCase("controller")) {
            given.problems().add("there are no separate controller nodes: process.roles=controller; run only brokers");
        } else if (!roles.isEmpty() && !given.has("coordination") && !given.has("zookeeper.connect")) {
            given.problems()
                    .add("KRaft (process.roles) is not supported; set coordination to zk://HOST:PORT/PATH,"
                            + " etcd://HOST:PORT/PATH, postgresql://HOST/DATABASE/CLUSTER,"
                            + " or local: for a single broker");
        }
    }
}
