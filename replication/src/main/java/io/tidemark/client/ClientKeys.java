package io.tidemark.client;

import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.security.SecurityConfig;
import io.tidemark.text.ConfigKeys;
import io.tidemark.text.LogText;
import io.tidemark.text.Spelling;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The properties keys of clients, producers and consumers together, since one file may configure all three. */
final class ClientKeys {
    private static final Logger LOG = LoggerFactory.getLogger(ClientConfig.class);
    private static final int TYPO_EDITS_MAX = 2;

    /** Each entry is a key, followed by its names in Kafka 0.8. */
    private static final List<List<String>> NAMES =
            Stream.of("""
            acks,request.required.acks auto.commit.interval.ms auto.offset.reset batch.size
            bootstrap.servers,metadata.broker.list,broker.list buffer.memory client.rack
            compression.type,compression.codec delivery.timeout.ms
            enable.auto.commit,auto.commit.enable enable.idempotence
            fetch.max.bytes fetch.max.wait.ms,fetch.wait.max.ms group.id group.instance.id heartbeat.interval.ms
            idle.yield.us isolation.level linger.ms,queue.buffering.max.ms max.block.ms
            max.partition.fetch.bytes,fetch.message.max.bytes
            max.poll.interval.ms max.poll.records partitioner.class read.from read.in.place request.timeout.ms
            retries,message.send.max.retries session.timeout.ms socket.connection.setup.timeout.ms
            transaction.timeout.ms transactional.id zookeeper.connect
            """.strip().split("\\s+", -1)).map(ConfigKeys::items).toList();

    /** Kafka's keys that are spelled almost like one above. */
    private static final Set<String> NOT_TYPOS = Set.of("fetch.min.bytes");

    private static final Set<String> KNOWN = known();

    private ClientKeys() {}

    /** Returns the key and its older names. */
    static List<String> namesOf(String key) {
        if (!KNOWN.contains(key)) {
            throw new IllegalStateException("undeclared key: key=" + key);
        }
        return NAMES.stream().filter(names -> names.contains(key)).findFirst().orElse(List.of(key));
    }

    /** Rejects unread keys that ask for a guarantee or look like a typo. Applications may keep others in the file. */
    static List<String> problems(Map<String, String> values) {
        final List<String> problems = new ArrayList<>();
        for (String key : unread(values)) {
            final String value = values.getOrDefault(key, "");
            if (ConfigKeys.isSecurity(key)
                    || (!NOT_TYPOS.contains(key)
                            && Spelling.nearest(key, KNOWN, TYPO_EDITS_MAX).isPresent())) {
                problems.add(ConfigKeys.unknown(key, value, KNOWN));
            }
        }
        return problems;
    }

    static void warnOfUnread(Map<String, String> values) {
        final List<String> ignored = unread(values).stream()
                .map(key -> ConfigKeys.isSafeToShow(key, values.getOrDefault(key, "")) ? key : "(not key=value)")
                .toList();
        if (!ignored.isEmpty()) {
            LOG.warn("ignoring keys that have no meaning here: keys={}", LogText.escape(ignored));
        }
    }

    private static List<String> unread(Map<String, String> values) {
        return values.keySet().stream().filter(key -> !KNOWN.contains(key)).toList();
    }

    private static Set<String> known() {
        final Set<String> known = new TreeSet<>(SecurityConfig.KEYS);
        NAMES.forEach(known::addAll);
        CoordinationSecurity.SETTINGS.forEach(name -> known.add("coordination." + name));
        return known;
    }
}
