package io.tidemark.backup.internal.store;

import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TopicDescription;
import io.tidemark.log.TopicPartition;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** What a point has of one topic. The groups' offsets belong to it, so that they stay with a deleted topic. */
public final class TopicBackup {
    /** {@code replicas} is 0 for a topic that grows to three replicas. */
    public record Config(int replicas, int minIsr, NewTopic.Durability durability, Map<String, String> settings) {
        static Config of(TopicDescription topic) {
            final PartitionDescription first = topic.partitions().get(0);
            final int replicas = first.assignment().size() - first.removing().size();
            return new Config(topic.isGrowing() ? 0 : replicas, first.minIsr(), first.durability(), topic.settings());
        }
    }

    /** A group's committed offset in one partition, or -1 if it holds the topic's records without having one. */
    public record Commit(String group, int partition, long offset, String metadata) {
        /** Returns the lowest committed offset of a partition, or 0 if it has none. */
        public static long lowest(List<Commit> commits, int partition) {
            return commits.stream()
                    .filter(commit -> commit.partition == partition && commit.offset >= 0)
                    .mapToLong(Commit::offset)
                    .min()
                    .orElse(0);
        }
    }

    private final String name;
    private final UUID id;
    private final List<PartitionBackup> partitions = new ArrayList<>();
    private Config config;
    private List<Commit> commits = List.of();
    private List<Integer> brokers = List.of();
    private boolean isInPoint;

    TopicBackup(String name, UUID id, Config config) {
        this.name = name;
        this.id = id;
        this.config = config;
    }

    public String name() {
        return name;
    }

    public UUID id() {
        return id;
    }

    public Config config() {
        return config;
    }

    /** Returns the brokers of the first partition when the topic was last described. Release 0.8 stores none. */
    public List<Integer> brokers() {
        return brokers;
    }

    void follow(TopicDescription current) {
        config = Config.of(current);
        brokers = current.partitions().get(0).assignment();
    }

    public List<PartitionBackup> partitions() {
        return partitions;
    }

    void addPartition(PartitionCopy copy, long completeMs) {
        partitions.add(new PartitionBackup(new TopicPartition(name, partitions.size()), id, copy, completeMs));
    }

    public void keepPartitions(int count) {
        partitions.subList(count, partitions.size()).clear();
        commits = commits.stream().filter(commit -> commit.partition() < count).toList();
    }

    public List<Commit> commits() {
        return commits;
    }

    /** Returns the commits without the mark of a restore. */
    public List<Commit> groupCommits() {
        return commits.stream()
                .filter(commit -> !commit.group().equals(RestoreMark.GROUP))
                .toList();
    }

    /** Returns whether the topic was the unfinished work of a restore. */
    public boolean wasBeingRestored() {
        return groupCommits().size() < commits.size();
    }

    void commits(List<Commit> current) {
        commits = current;
    }

    /** Returns whether an appended point has this topic. */
    boolean isInPoint() {
        return isInPoint;
    }

    void onInPoint() {
        isInPoint = true;
        partitions.forEach(PartitionBackup::onInPoint);
    }

    /**
     * Returns the sum of the end offsets, less one if its restore was unfinished. A topic with a lower number cannot be
     * the restored successor of one with a higher number.
     */
    public long extent() {
        final long offsets = partitions.stream()
                .mapToLong(partition -> partition.copy().endOffset())
                .sum();
        return Math.max(0, wasBeingRestored() ? offsets - 1 : offsets);
    }

    public long sizeBytes() {
        return partitions.stream()
                .mapToLong(partition -> partition.copy().sizeBytes())
                .sum();
    }

    /** Returns the first offset of the journal that may have a chunk of this topic. */
    public long firstNeeded() {
        return partitions.stream()
                .mapToLong(partition -> partition.copy().id())
                .min()
                .orElse(Long.MAX_VALUE);
    }

    void write(DataOutput out) throws IOException {
        out.writeUTF(name);
        out.writeLong(id.getMostSignificantBits());
        out.writeLong(id.getLeastSignificantBits());
        out.writeInt(config.settings().size());
        for (Map.Entry<String, String> setting : config.settings().entrySet()) {
            out.writeUTF(setting.getKey());
            out.writeUTF(setting.getValue());
        }
        out.writeInt(config.replicas());
        out.writeInt(config.minIsr());
        out.writeUTF(config.durability().name());
        out.writeInt(partitions.size());
        for (PartitionBackup partition : partitions) {
            partition.write(out);
        }
        out.writeInt(commits.size());
        for (Commit commit : commits) {
            out.writeUTF(commit.group());
            out.writeInt(commit.partition());
            out.writeLong(commit.offset());
            out.writeUTF(commit.metadata());
        }
    }

    void writeAddition(DataOutput out) throws IOException {
        out.writeInt(brokers.size());
        for (int broker : brokers) {
            out.writeInt(broker);
        }
        for (PartitionBackup partition : partitions) {
            partition.writeAddition(out);
        }
    }

    void readAddition(DataInput in) throws IOException {
        brokers = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            brokers.add(in.readInt());
        }
        for (PartitionBackup partition : partitions) {
            partition.readAddition(in);
        }
    }

    static TopicBackup read(DataInput in) throws IOException {
        final String name = in.readUTF();
        final UUID id = new UUID(in.readLong(), in.readLong());
        final Map<String, String> settings = new TreeMap<>();
        for (int left = in.readInt(); left > 0; left--) {
            settings.put(in.readUTF(), in.readUTF());
        }
        final TopicBackup topic = new TopicBackup(
                name, id, new Config(in.readInt(), in.readInt(), NewTopic.Durability.valueOf(in.readUTF()), settings));
        final int partitionCount = in.readInt();
        for (int number = 0; number < partitionCount; number++) {
            topic.partitions.add(PartitionBackup.read(in, new TopicPartition(name, number), id));
        }
        topic.commits = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            topic.commits.add(new Commit(in.readUTF(), in.readInt(), in.readLong(), in.readUTF()));
        }
        return topic;
    }

    /** Returns whether a topic with these settings deletes the records that its groups have consumed. */
    public static boolean deletesConsumed(Map<String, String> settings) {
        return !settings.getOrDefault("retention.consumed.ms", "-1").startsWith("-");
    }
}
