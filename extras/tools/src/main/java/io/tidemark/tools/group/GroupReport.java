package io.tidemark.tools.group;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.client.AuthorizationException;
import io.tidemark.client.Client;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerGroupDescription;
import io.tidemark.client.MemberDescription;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.admin.ClientAdmin;
import io.tidemark.client.internal.admin.GroupDetails;
import io.tidemark.client.internal.admin.Lag;
import io.tidemark.client.internal.listener.WaitingRecords;
import io.tidemark.client.internal.support.RetryTopics;
import io.tidemark.log.TopicPartition;
import io.tidemark.text.LogText;
import io.tidemark.tools.system.Machine;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A group's progress in all partitions of the topics that it reads. */
record GroupReport(GroupDetails details, List<Row> rows, Map<TopicPartition, Long> waiting) {
    private static final Duration COUNT_TIMEOUT = Duration.ofSeconds(5);

    /** The log is null while the partition has no leader. {@code recordEnd} is null unless a search has found it. */
    record Row(
            TopicPartition name,
            @Nullable Long committed,
            @Nullable OffsetRange log,
            @Nullable Long recordEnd,
            @Nullable String member) {
        @Nullable
        Long end() {
            return log == null ? null : log.end();
        }

        @Nullable
        Long lag() {
            return log == null
                    ? null
                    : Lag.of(
                            committed == null ? -1 : committed, log.start(), recordEnd == null ? log.end() : recordEnd);
        }
    }

    static GroupReport read(Client client, String groupId) {
        ClientAdmin admin = (ClientAdmin) client.admin();
        GroupDetails details = admin.describeGroupDetails(groupId);
        ConsumerGroupDescription group = details.description();
        Map<TopicPartition, String> owners = new HashMap<>();
        group.members().forEach(member -> member.assignment().forEach(name -> owners.put(name, member.memberId())));
        Set<String> topics = Stream.of(
                        owners.keySet(),
                        group.offsets().keySet(),
                        details.moving().keySet())
                .flatMap(Set::stream)
                .map(TopicPartition::topic)
                .collect(Collectors.toSet());
        List<TopicPartition> names = new ArrayList<>();
        Map<TopicPartition, OffsetRange> logs = new HashMap<>();
        List<TopicDescription> described = admin.describeTopics();
        ClusterDescription cluster = admin.describeCluster();
        try (Consumer consumer = OffsetRange.openReader(client)) {
            for (TopicDescription topic : described) {
                if (!topics.contains(topic.name())) {
                    continue;
                }
                List<TopicPartition> all = Partitions.of(topic);
                List<TopicPartition> online = all.stream()
                        .filter(name -> !cluster.isOffline(topic.partitions().get(name.partition())))
                        .toList();
                names.addAll(all);
                logs.putAll(OffsetRange.read(consumer, online));
            }
        }
        Map<TopicPartition, Long> recordEnds = admin.reader().recordEnds(unread(group, logs.values()));
        List<Row> rows = new ArrayList<>();
        for (TopicPartition name : names) {
            OffsetAndMetadata at = group.offsets().get(name);
            rows.add(new Row(
                    name, at == null ? null : at.offset(), logs.get(name), recordEnds.get(name), owners.get(name)));
        }
        return new GroupReport(details, rows, countWaiting(client, rows));
    }

    /** Counts the records in the retry topics of listeners. The lag would include the markers of transactions. */
    private static Map<TopicPartition, Long> countWaiting(Client client, List<Row> rows) {
        Map<TopicPartition, Long> waiting = new HashMap<>();
        long deadlineNs = Machine.nanoTime() + COUNT_TIMEOUT.toNanos();
        for (Row row : rows) {
            Long lag = row.lag();
            if (lag != null && RetryTopics.matches(row.name().topic())) {
                waiting.put(row.name(), count(client, row, lag, () -> Machine.nanoTime() - deadlineNs > 0));
            }
        }
        return waiting;
    }

    /** Returns the lag, which is an upper bound, if the records cannot be counted. */
    private static long count(Client client, Row row, long lag, BooleanSupplier isLate) {
        Long end = row.recordEnd();
        try {
            return end == null ? lag : WaitingRecords.count(client::consumer, row.name(), end - lag, end, isLate);
        } catch (AuthorizationException mayOnlyDescribe) {
            return lag;
        }
    }

    private long totalWaiting() {
        return waiting.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Returns the high watermarks that the group has not reached. */
    private static Map<TopicPartition, Long> unread(ConsumerGroupDescription group, Collection<OffsetRange> logs) {
        Map<TopicPartition, Long> ends = new HashMap<>();
        for (OffsetRange log : logs) {
            OffsetAndMetadata at = group.offsets().get(log.name());
            long position = Lag.position(at == null ? -1 : at.offset(), log.start());
            if (position < log.end()) {
                ends.put(log.name(), log.end());
            }
        }
        return ends;
    }

    /** Returns null if the lag of a partition is unknown. */
    private @Nullable Long totalLag() {
        long total = 0;
        for (Row row : rows) {
            Long lag = row.lag();
            if (lag == null) {
                return null;
            }
            total += lag;
        }
        return total;
    }

    void printTable(PrintStream out) {
        ConsumerGroupDescription group = details.description();
        out.println("group=" + cell(group.groupId()) + " state=" + group.state() + " generation=" + group.generation()
                + " coordinator=" + group.coordinator() + " members="
                + group.members().size() + " lag=" + cell(totalLag())
                + (waiting.isEmpty() ? "" : " waiting=" + totalWaiting()));
        for (MemberDescription member : group.members()) {
            out.println("member=" + cell(member.memberId()) + " instance=" + cell(member.groupInstanceId())
                    + " partitions=" + member.assignment().size());
        }
        int width = rows.stream().mapToInt(row -> row.name().topic().length()).reduce("topic".length(), Math::max);
        String format = "%-" + width + "s  %9s  %12s  %12s  %12s  %s%n";
        out.printf(format, "topic", "partition", "committed", "end", "lag", "member");
        for (Row row : rows) {
            out.printf(
                    format,
                    row.name().topic(),
                    row.name().partition(),
                    cell(row.committed()),
                    cell(row.end()),
                    cell(row.lag()),
                    cell(row.member()));
        }
        if (!group.members().isEmpty()) {
            printAssignment(out);
        }
    }

    private void printAssignment(PrintStream out) {
        out.println("assignedBy=" + assignedBy() + " assignor=" + cell(nullIfEmpty(details.assignor()))
                + (details.reason().isEmpty() ? "" : " reason=" + cell(details.reason())));
        for (Row row : rows) {
            String target = details.moving().get(row.name());
            if (target != null) {
                out.println("moving=" + row.name() + " from=" + cell(row.member()) + " to=" + cell(target));
            }
        }
    }

    private String assignedBy() {
        return details.isIncremental() ? "coordinator" : "leader";
    }

    private static @Nullable String nullIfEmpty(String text) {
        return text.isEmpty() ? null : text;
    }

    private static String cell(@Nullable Object value) {
        return value == null ? "-" : LogText.escape(value);
    }

    void writeJson(JsonGenerator json) throws IOException {
        ConsumerGroupDescription group = details.description();
        json.writeStartObject();
        json.writeStringField("group", group.groupId());
        json.writeStringField("state", group.state());
        json.writeNumberField("generation", group.generation());
        json.writeNumberField("coordinator", group.coordinator());
        json.writeObjectField("lag", totalLag());
        if (!group.members().isEmpty()) {
            json.writeStringField("assignedBy", assignedBy());
            json.writeStringField("assignor", nullIfEmpty(details.assignor()));
            json.writeStringField("reason", nullIfEmpty(details.reason()));
        }
        if (!waiting.isEmpty()) {
            json.writeNumberField("waiting", totalWaiting());
        }
        json.writeArrayFieldStart("members");
        for (MemberDescription member : group.members()) {
            json.writeStartObject();
            json.writeStringField("member", member.memberId());
            json.writeStringField("instance", member.groupInstanceId());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeArrayFieldStart("partitions");
        for (Row row : rows) {
            json.writeStartObject();
            json.writeStringField("topic", row.name().topic());
            json.writeNumberField("partition", row.name().partition());
            json.writeObjectField("committed", row.committed());
            json.writeObjectField("end", row.end());
            json.writeObjectField("lag", row.lag());
            if (waiting.containsKey(row.name())) {
                json.writeObjectField("waiting", waiting.get(row.name()));
            }
            json.writeStringField("member", row.member());
            if (details.moving().containsKey(row.name())) {
                json.writeStringField("movingTo", details.moving().get(row.name()));
            }
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeEndObject();
    }
}
