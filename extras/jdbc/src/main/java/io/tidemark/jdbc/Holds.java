package io.tidemark.jdbc;

import io.tidemark.client.Admin;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.jdbc.OutboxStatus.HeldRow;
import io.tidemark.jdbc.OutboxTable.Head;
import io.tidemark.jdbc.OutboxTable.Survey;
import io.tidemark.wire.ErrorCode;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The keys and topics that the relay leaves in the table. Owned by the relay's thread, except for {@link #report}. */
final class Holds {
    /** Per topic. A further rejected key holds the whole topic. */
    static final int KEYS_MAX = 100;

    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);
    private static final long SECOND_NS = 1_000_000_000;
    private static final long PAUSE_MAX_NS = 30 * SECOND_NS;
    private static final Set<ErrorCode> RECORD_ERRORS =
            Set.of(ErrorCode.BATCH_TOO_LARGE, ErrorCode.INVALID_TIMESTAMP, ErrorCode.INVALID_REQUEST);

    /** A row whose send failed. Until it has also failed alone, the cause may be another row, and its pause is 0. */
    record Hold(HeldRow row, long pauseNs, long dueNs) {}

    private final List<Hold> failed = new CopyOnWriteArrayList<>();
    private final Set<String> writable = new HashSet<>();
    private volatile Map<String, HeldRow> unwritable = Map.of();
    private long describedNs;

    /** Finds the topics that cannot take a write, because a send to one would stall its whole batch. */
    void check(Survey survey, Admin admin) {
        Set<String> waiting = survey.heads().stream().map(Head::topic).collect(Collectors.toSet());
        failed.removeIf(hold -> !waiting.contains(hold.row.topic()));
        waiting.removeAll(writable);
        if (waiting.isEmpty()) {
            unwritable = Map.of();
        } else if (!unwritable.keySet().containsAll(waiting) || survey.atNs() - describedNs > SECOND_NS) {
            describe(survey.heads(), admin);
            describedNs = survey.atNs();
        }
    }

    private void describe(List<Head> heads, Admin admin) {
        Map<String, String> problems = new HashMap<>();
        writable.clear();
        for (TopicDescription topic : admin.describeTopics()) {
            writable.add(topic.name());
            for (PartitionDescription partition : topic.partitions()) {
                if (partition.leader() < 0 || !partition.offlineReason().isEmpty() || partition.isBelowMinIsr()) {
                    writable.remove(topic.name());
                    problems.put(topic.name(), "a partition is offline or below its minimum ISR; start its brokers");
                }
            }
        }
        Map<String, HeldRow> found = new TreeMap<>();
        for (Head head : heads) {
            if (!writable.contains(head.topic())) {
                String error = problems.getOrDefault(head.topic(), "unknown topic; create it, or grant 'write' on it");
                HeldRow row = new HeldRow(head.id(), head.topic(), true, error);
                found.put(head.topic(), row);
                if (!unwritable.containsKey(head.topic())) {
                    LOG.warn("{}", row);
                }
            }
        }
        unwritable = found;
    }

    List<String> freeTopics(Survey survey) {
        return survey.heads().stream()
                .map(Head::topic)
                .filter(topic -> writable.contains(topic) && !holdsAll(topic))
                .toList();
    }

    private boolean holdsAll(String topic) {
        return failed.stream()
                .anyMatch(hold -> hold.row.holdsTopic() && hold.row.topic().equals(topic));
    }

    List<Long> idsExcept(@Nullable Hold retried) {
        return failed.stream()
                .filter(hold -> !hold.equals(retried))
                .map(hold -> hold.row.id())
                .toList();
    }

    Optional<Hold> due(long nowNs) {
        return failed.stream()
                .filter(hold -> nowNs - hold.dueNs >= 0 && writable.contains(hold.row.topic()))
                .findFirst();
    }

    void release(@Nullable Hold retried) {
        failed.remove(retried);
    }

    void add(Row row, Throwable error, @Nullable Hold retried, long nowNs) {
        String topic = row.record().topic();
        boolean isOfRecord = !(error instanceof TidemarkException known) || RECORD_ERRORS.contains(known.reason());
        if (!isOfRecord) {
            writable.remove(topic);
        }
        if (retried == null && holdsAll(topic)) {
            return;
        }
        long keys = failed.stream()
                .filter(hold -> !hold.equals(retried)
                        && !hold.row.holdsTopic()
                        && hold.row.topic().equals(topic))
                .count();
        HeldRow held =
                new HeldRow(row.id(), topic, !isOfRecord || keys >= KEYS_MAX, String.valueOf(error.getMessage()));
        long pauseNs = retried == null ? 0 : Math.min(PAUSE_MAX_NS, 2 * retried.pauseNs + SECOND_NS);
        failed.add(new Hold(held, pauseNs, nowNs + pauseNs));
        if (pauseNs == SECOND_NS) {
            LOG.warn("{}", held);
        }
    }

    List<HeldRow> report() {
        Stream<HeldRow> confirmed =
                failed.stream().filter(hold -> hold.pauseNs > 0).map(Hold::row);
        return Stream.concat(unwritable.values().stream(), confirmed).distinct().toList();
    }
}
