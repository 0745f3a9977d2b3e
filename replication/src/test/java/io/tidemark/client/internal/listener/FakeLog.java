package io.tidemark.client.internal.listener;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.RecordView;
import io.tidemark.log.TopicPartition;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;

/** A partition in memory, and consumers that notice its lost records by their leader epochs, as real ones do. */
final class FakeLog {
    final TopicPartition name;
    final List<ConsumedRecord> entries = new ArrayList<>();
    UUID topicId = new UUID(1, 1);
    private int epoch;

    FakeLog(TopicPartition name) {
        this.name = name;
    }

    /** An entry without a value stands for a marker, which a consumer passes without delivering it. */
    ConsumedRecord append(String key, byte[] value) {
        RecordPosition position = new RecordPosition(name.topic(), name.partition(), entries.size());
        entries.add(new ConsumedRecord(position, epoch, 0, key == null ? null : key.getBytes(UTF_8), value, List.of()));
        return entries.get(entries.size() - 1);
    }

    void elect() {
        epoch++;
    }

    void truncate(int end) {
        entries.subList(end, entries.size()).clear();
    }

    /** Gives the entries a new topic and one new epoch, as a restore does. Returns what the restore knows. */
    Progress.RestoredLog restore(UUID newId) {
        NavigableMap<Integer, Long> epochs = new TreeMap<>();
        entries.forEach(record -> epochs.putIfAbsent(record.leaderEpoch(), record.offset()));
        Progress.RestoredLog restored = new Progress.RestoredLog(topicId, newId, 0, 0, entries.size(), epochs);
        topicId = newId;
        epoch = 0;
        entries.replaceAll(record -> new ConsumedRecord(
                new RecordPosition(record.topic(), 0, record.offset()), 0, 0, record.key(), record.value(), List.of()));
        return restored;
    }

    OffsetAndMetadata positionAt(long offset) {
        return new OffsetAndMetadata(
                offset, offset == 0 ? -1 : entries.get((int) offset - 1).leaderEpoch(), "");
    }

    private long endOf(int leaderEpoch) {
        int end = entries.size();
        while (end > 0 && entries.get(end - 1).leaderEpoch() > leaderEpoch) {
            end--;
        }
        return end;
    }

    static RecordView viewOf(ConsumedRecord record) {
        return (RecordView) Proxy.newProxyInstance(
                RecordView.class.getClassLoader(),
                new Class<?>[] {RecordView.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "topic" -> record.topic();
                    case "partition" -> record.partition();
                    case "offset" -> record.offset();
                    case "leaderEpoch" -> record.leaderEpoch();
                    case "key" -> record.key();
                    case "keyLength" -> record.key() == null ? -1 : record.key().length;
                    case "valueLength" -> record.value().length;
                    case "toRecord" -> record;
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }

    /** The part of a consumer that a listener's backlogs use. */
    final class Reader {
        private OffsetAndMetadata position;
        private boolean isPaused;
        private boolean isWoken;
        private int seeks;

        final Consumer consumer = (Consumer) Proxy.newProxyInstance(
                Consumer.class.getClassLoader(),
                new Class<?>[] {Consumer.class},
                (proxy, method, arguments) -> call(method.getName(), arguments));

        private final OffsetAndMetadata committed;

        Reader(OffsetAndMetadata committed) {
            this.committed = committed;
            this.position = Positions.with(committed, "");
        }

        private Object call(String method, Object[] arguments) {
            switch (method) {
                case "positionWithEpoch" -> {
                    return position;
                }
                case "groupPositions" -> {
                    return new GroupPositions("g", "m", "", 0, Map.of(name, position), Map.of());
                }
                case "committed" -> {
                    return Map.of(name, committed);
                }
                case "pause", "resume" -> isPaused = method.equals("pause");
                case "wakeup" -> isWoken = true;
                case "seek" -> {
                    position = (OffsetAndMetadata) arguments[1];
                    seeks++;
                }
                default -> throw new UnsupportedOperationException(method);
            }
            return null;
        }

        void poll(Backlogs backlogs, int countMax, long nowNs) {
            isWoken = false;
            int seeksBefore = seeks;
            if (isPaused || reportsChange(backlogs, nowNs)) {
                return;
            }
            for (int i = 0; i < countMax && position.offset() < entries.size() && !isPaused && !isWoken; i++) {
                ConsumedRecord record = entries.get((int) position.offset());
                try {
                    if (record.value() != null) {
                        backlogs.onRecord(viewOf(record));
                    }
                } catch (Backlogs.FullException e) {
                    return;
                }
                if (seeks != seeksBefore) {
                    return;
                }
                position = positionAt(record.offset() + 1);
            }
        }

        private boolean reportsChange(Backlogs backlogs, long nowNs) {
            if (position.leaderEpoch() >= 0 && endOf(position.leaderEpoch()) < position.offset()) {
                position = positionAt(endOf(position.leaderEpoch()));
                backlogs.get(name).onRecordsLost(position.offset(), nowNs);
                return true;
            }
            if (position.offset() > entries.size()) {
                OffsetOutOfRangeException outside =
                        new OffsetOutOfRangeException("outside", name.topic(), name.partition(), 0, entries.size());
                if (!backlogs.get(name).ordering().onOutOfRange(outside, nowNs)) {
                    throw outside;
                }
                return true;
            }
            return false;
        }
    }
}
