package io.tidemark.client;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;

/**
 * An immutable specification of a topic to create; see {@link #builder}. The defaults are the controller's {@code
 * num.partitions} (3), {@code default.replication.factor} and {@code min.isr}. If neither sets a replication factor,
 * the topic starts on the running brokers and grows to three replicas as brokers join. A topic is {@link
 * Durability#FSYNCED} unless you choose otherwise.
 */
public final class NewTopic {
    /** The strategy that the controller uses to assign replicas to brokers. */
    public enum Placement {
        /**
         * Assigns leaders round-robin from a random live broker, and followers with a shift that grows each round,
         * across as many racks as possible. A failed broker's load spreads over all others.
         */
        SPREAD,
        /**
         * Assigns replica j of partition i to broker (i + j) mod n, in order of id. Predictable, but a failed broker's
         * load moves to a single neighbour.
         */
        SEQUENTIAL
    }

    /** The point at which a replica acknowledges a record for {@link Acks#ALL}. */
    public enum Durability {
        /**
         * After the append, which is faster. If all in-sync replicas lose power at once, the latest acknowledged
         * records are lost. Committed offsets are always fsynced, so a commit can then outlive the outputs that were
         * written to such a topic.
         */
        REPLICATED,
        /** After an fsync, so that acknowledged records survive a power failure of all replicas. The default. */
        FSYNCED
    }

    private final Builder values;

    private NewTopic(Builder values) {
        this.values = values;
    }

    /**
     * Returns a builder with default values.
     *
     * @param name the topic name: 1 to 249 letters, digits, '.', '_' or '-'
     * @return a new builder
     */
    public static Builder builder(String name) {
        return new Builder(name);
    }

    /** Returns the topic name. */
    public String name() {
        return values.name;
    }

    /** Returns the partition count, or empty for the default. */
    public OptionalInt partitions() {
        return values.partitions;
    }

    /** Returns the replication factor, or empty for the default. */
    public OptionalInt replicationFactor() {
        return values.replicationFactor;
    }

    /** Returns the number of in-sync replicas required for {@link Acks#ALL}, or empty for the default. */
    public OptionalInt minIsr() {
        return values.minIsr;
    }

    /** Returns the durability, or empty for the default. */
    public Optional<Durability> durability() {
        return values.durability;
    }

    /** Returns the placement strategy; default {@link Placement#SPREAD}. */
    public Placement placement() {
        return values.placement;
    }

    /** Returns the broker ids of each partition, preferred leader first; empty if the controller assigns them. */
    public List<List<Integer>> assignment() {
        return values.assignment;
    }

    /** Returns a copy of the topic's overrides of broker defaults. */
    public Map<String, String> settings() {
        return Map.copyOf(values.settings);
    }

    /** Returns whether an existing topic of this name counts as success; default false. */
    public boolean ifNotExists() {
        return values.ifNotExists;
    }

    /** Builds a {@link NewTopic}. Not thread-safe. */
    public static final class Builder {
        private final String name;
        private OptionalInt partitions = OptionalInt.empty();
        private OptionalInt replicationFactor = OptionalInt.empty();
        private OptionalInt minIsr = OptionalInt.empty();
        private Optional<Durability> durability = Optional.empty();
        private Optional<Placement> chosenPlacement = Optional.empty();
        private Placement placement = Placement.SPREAD;
        private List<List<Integer>> assignment = List.of();
        private boolean ifNotExists;
        private final Map<String, String> settings = new TreeMap<>();

        private Builder(String name) {
            this.name = Objects.requireNonNull(name, "name");
        }

        private Builder(Builder from) {
            name = from.name;
            partitions = from.partitions;
            replicationFactor = from.replicationFactor;
            minIsr = from.minIsr;
            durability = from.durability;
            placement = from.placement;
            assignment = from.assignment;
            ifNotExists = from.ifNotExists;
            settings.putAll(from.settings);
        }

        /** Sets the partition count, 1 to 10,000. */
        public Builder partitions(int count) {
            partitions = OptionalInt.of(count);
            return this;
        }

        /** Sets the replication factor. Creation waits for that many brokers, within the request timeout. */
        public Builder replicationFactor(int count) {
            replicationFactor = OptionalInt.of(count);
            return this;
        }

        /** Sets the number of in-sync replicas required for {@link Acks#ALL}, 1 to the replication factor. */
        public Builder minIsr(int count) {
            minIsr = OptionalInt.of(count);
            return this;
        }

        /** Sets the durability; default {@link Durability#FSYNCED}. {@link Admin#alterTopic} can change it later. */
        public Builder durability(Durability value) {
            durability = Optional.of(Objects.requireNonNull(value, "durability"));
            return this;
        }

        /** Sets the placement strategy. Cannot be combined with an explicit assignment. */
        public Builder placement(Placement rule) {
            chosenPlacement = Optional.of(rule);
            placement = rule;
            return this;
        }

        /** Sets an explicit assignment: equally many live broker ids for each partition, preferred leader first. */
        public Builder assignment(List<List<Integer>> brokers) {
            assignment = brokers.stream().map(List::copyOf).toList();
            return this;
        }

        /**
         * Overrides a broker default, such as {@code retention.ms} or {@code cleanup.policy}. {@link Admin#alterTopic}
         * lists the keys.
         */
        public Builder setting(String setting, String value) {
            settings.put(setting, value);
            return this;
        }

        /** Treats an existing topic of this name as success, regardless of its configuration. */
        public Builder ifNotExists() {
            ifNotExists = true;
            return this;
        }

        /**
         * Validates the values and returns the specification.
         *
         * @throws IllegalArgumentException if a count is below 1, min ISR exceeds the replication factor, or the
         *     assignment conflicts with the partition count or a placement strategy
         */
        public NewTopic build() {
            requirePositive("partitions", partitions);
            requirePositive("replicationFactor", replicationFactor);
            requirePositive("minIsr", minIsr);
            if (minIsr.isPresent()
                    && replicationFactor.isPresent()
                    && minIsr.getAsInt() > replicationFactor.getAsInt()) {
                throw new IllegalArgumentException("minIsr out of range: topic=" + name + ", minIsr="
                        + minIsr.getAsInt() + ", allowed=1.." + replicationFactor.getAsInt());
            }
            if (!assignment.isEmpty()) {
                if (partitions.isPresent() && partitions.getAsInt() != assignment.size()) {
                    throw new IllegalArgumentException(
                            "the assignment does not match the partition count: topic=" + name
                                    + ", assigned=" + assignment.size() + ", partitions=" + partitions.getAsInt()
                                    + "; omit the partition count");
                }
                if (chosenPlacement.isPresent()) {
                    throw new IllegalArgumentException("an assignment cannot be combined with a placement: topic="
                            + name + ", placement=" + placement + "; omit one of them");
                }
            }
            return new NewTopic(new Builder(this));
        }

        private void requirePositive(String what, OptionalInt value) {
            if (value.isPresent() && value.getAsInt() < 1) {
                throw new IllegalArgumentException(
                        what + " must be 1 or more: topic=" + name + ", " + what + "=" + value.getAsInt());
            }
        }
    }
}
