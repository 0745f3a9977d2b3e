package io.tidemark.coordinator.group;

import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.RecordFields;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The partitions of an incremental group, and the steps by which each passes from its owner to its target (R42). */
final class Ownership {
    private static final Comparator<TopicPartition> ORDER =
            Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

    private final Map<TopicPartition, PartitionSlot> slots = new TreeMap<>(ORDER);
    /** The subscribed topics, as they were when the targets were chosen. */
    private final Map<String, TopicShape> subscribed = new TreeMap<>();

    private final Function<String, TopicShape> shapes;

    Ownership(Function<String, TopicShape> shapes) {
        this.shapes = shapes;
    }

    /** Records what a member has from the classic protocol, except for partitions that have an owner. */
    void adopt(MemberShare share, List<TopicPartition> partitions, boolean areRevoked) {
        for (TopicPartition name : partitions) {
            PartitionSlot slot = slots.computeIfAbsent(name, PartitionSlot::new);
            if (slot.owner == null) {
                slot.grant(share);
                slot.isRevoked = areRevoked;
            }
        }
    }

    /**
     * Takes a member's list of what it reads, and returns whether that must be stored, since a member reports a change
     * only once. A join also fences the member's earlier commits for all other partitions.
     */
    boolean report(MemberShare share, List<TopicPartition> owned, boolean isJoin) {
        boolean mustStore = false;
        Set<TopicPartition> kept = new HashSet<>(owned);
        for (PartitionSlot slot : slots.values()) {
            if (slot.owner == share) {
                mustStore |= slot.isRevoked && slot.isDropped == kept.contains(slot.name);
                slot.isDropped = !kept.contains(slot.name);
                if (isJoin && slot.isDropped) {
                    slot.grant(share);
                }
            }
        }
        return mustStore;
    }

    void freeAllOf(Set<Member> removed) {
        slots.values().stream()
                .filter(slot -> slot.owner != null && removed.contains(slot.owner.member))
                .forEach(PartitionSlot::free);
    }

    boolean isOwnedSince(MemberShare share, GroupOffset at, int epoch) {
        PartitionSlot slot = slots.get(new TopicPartition(at.topic(), at.partition()));
        return slot != null && slot.owner == share && slot.epoch <= epoch;
    }

    List<String> newAmong(Set<String> topics) {
        return topics.stream().filter(topic -> !subscribed.containsKey(topic)).toList();
    }

    boolean haveTopicsChanged() {
        return subscribed.entrySet().stream()
                .anyMatch(known -> !shapes.apply(known.getKey()).equals(known.getValue()));
    }

    void chooseTargets(Collection<MemberShare> shares) {
        Targets targets = new Targets(shares);
        subscribed.clear();
        for (String topic : targets.topics()) {
            TopicShape shape = shapes.apply(topic);
            subscribed.put(topic, shape);
            for (int partition = 0; partition < shape.partitions(); partition++) {
                slots.computeIfAbsent(new TopicPartition(topic, partition), PartitionSlot::new)
                        .belongTo(shape);
            }
        }
        targets.assign(slots.values(), this::isSubscribed);
    }

    private boolean isSubscribed(PartitionSlot slot) {
        TopicShape shape = subscribed.getOrDefault(slot.name.topic(), TopicShape.ABSENT);
        return shape.equals(TopicShape.UNKNOWN) || slot.name.partition() < shape.partitions();
    }

    /**
     * Frees the partitions that were given up, and changes the assignments of the members that wait for a reply.
     *
     * @param beforeChange is called for a member before each change of its partitions
     */
    void advance(Consumer<MemberShare> beforeChange) {
        Set<MemberShare> revoking = new HashSet<>();
        for (PartitionSlot slot : slots.values()) {
            MemberShare owner = slot.owner;
            if (owner == null) {
                continue;
            }
            boolean mustMove = slot.isMoving();
            if ((slot.isRevoked && slot.isDropped && owner.isInformed) || (mustMove && owner.isAway)) {
                beforeChange.accept(owner);
                owner.deadlineMs = Long.MAX_VALUE;
                slot.free();
            } else if (mustMove && !slot.isRevoked && owner.member.isWaiting()) {
                beforeChange.accept(owner);
                slot.isRevoked = true;
                // A member that has never learned of the grant will have no change to report.
                slot.isDropped |= slot.epoch > owner.oldestEpoch;
            }
            // The member may still be about to take an assigned partition that it did not report.
            slot.isDropped &= slot.isRevoked;
            if (slot.isRevoked && !slot.isDropped) {
                revoking.add(owner);
            }
        }
        slots.values().removeIf(slot -> slot.owner == null && slot.target == null);
        for (PartitionSlot slot : slots.values()) {
            MemberShare target = slot.target;
            if (slot.owner == null && target != null && target.canTake() && !revoking.contains(target)) {
                beforeChange.accept(target);
                slot.grant(target);
            }
        }
    }

    /** Sets the status and the deadline of each member. */
    void review(Collection<MemberShare> shares, long nowMs) {
        shares.forEach(share -> share.status = MemberShare.Status.SETTLED);
        for (PartitionSlot slot : slots.values()) {
            boolean isMoving = slot.isMoving();
            if (isMoving && slot.owner != null) {
                slot.owner.raise(slot.isDropped ? MemberShare.Status.WAITING : MemberShare.Status.DUE);
            }
            if (isMoving && slot.target != null) {
                slot.target.raise(slot.owner == null ? MemberShare.Status.DUE : MemberShare.Status.WAITING);
            }
        }
        Set<MemberShare> revoking =
                partitionsBy(slot -> slot.isRevoked ? slot.owner : null).keySet();
        for (MemberShare share : shares) {
            share.setAwaited(
                    revoking.contains(share) || (share.isClassic() && share.status == MemberShare.Status.DUE), nowMs);
        }
    }

    /** Groups the partitions by a member, and omits those for which the function returns null. */
    Map<MemberShare, List<TopicPartition>> partitionsBy(Function<PartitionSlot, @Nullable MemberShare> memberOf) {
        Map<MemberShare, List<TopicPartition>> partitions = new HashMap<>();
        for (PartitionSlot slot : slots.values()) {
            MemberShare share = memberOf.apply(slot);
            if (share != null) {
                partitions.computeIfAbsent(share, key -> new ArrayList<>()).add(slot.name);
            }
        }
        return partitions;
    }

    long bytes() {
        return GroupLimits.ownershipBytes(subscribed.size(), slots.size());
    }

    /** Returns what {@link #bytes} would gain from new partitions, and from a subscription to these topics. */
    long growthBytes(Set<String> topics) {
        List<String> added = newAmong(topics);
        long partitions = Stream.concat(subscribed.keySet().stream(), added.stream())
                .mapToLong(topic -> shapes.apply(topic).partitions())
                .sum();
        return GroupLimits.ownershipBytes(added.size(), Math.max(0, partitions - slots.size()));
    }

    /** The size does not depend on the owners, so a grant cannot make the record too large. */
    void write(RecordFields.Output out, Collection<MemberShare> shares) {
        Map<MemberShare, Integer> indexes = new HashMap<>();
        shares.forEach(share -> indexes.put(share, indexes.size()));
        out.bytes(ConsumerProtocol.encodeAssignment(slots.keySet()));
        slots.values().forEach(slot -> slot.write(out.int32(indexes.getOrDefault(slot.owner, -1))));
    }

    void read(ByteBuffer in, List<MemberShare> shares) {
        for (TopicPartition name : ConsumerProtocol.decodeAssignment(RecordFields.bytes(in))) {
            PartitionSlot slot = slots.computeIfAbsent(name, PartitionSlot::new);
            int owner = in.getInt();
            slot.owner = owner < 0 ? null : shares.get(owner);
            slot.read(in);
        }
    }
}
