package io.tidemark.metadata.rebuild;

import io.tidemark.metadata.Inventory;
import io.tidemark.metadata.Inventory.Condition;
import io.tidemark.metadata.move.MoveFailure;
import io.tidemark.partition.Durability;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StoreRollback;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Checks that inventories belong together, and determines which brokers are missing or have lost data. It does no I/O.
 *
 * <table>
 * <caption>Kinds of broker, of which several can apply</caption>
 * <tr><th>Kind</th><th>Meaning</th></tr>
 * <tr><td>Present</td><td>It has an inventory</td></tr>
 * <tr><td>Late</td><td>It has reported only after the repair (R41)</td></tr>
 * <tr><td>Outdated</td><td>It has run since its directory was copied, so it may lack any record (R7b)</td></tr>
 * <tr><td>Lost</td><td>It is known and not retired, but has no inventory (R38), or the operator has given it
 * up</td></tr>
 * <tr><td>Awaited</td><td>It is lost, but may still report, because this is a repair and nobody has given it
 * up</td></tr>
 * </table>
 */
final class BrokerSurvey {
    private final Map<Integer, Inventory> present = new TreeMap<>();
    private final Set<Integer> lost = new TreeSet<>();
    private final Map<Integer, Long> storedIncarnations = new TreeMap<>();
    private final Set<Integer> late;
    private final List<Integer> awaited;

    /**
     * Surveys the brokers.
     *
     * @param counted the incarnations that the store had when the inventories were taken
     * @param late the brokers that have reported after the repair, and may have seen later incarnations
     */
    BrokerSurvey(
            List<Inventory> inventories,
            StaleMetadata stale,
            Map<Integer, Long> counted,
            Set<Integer> declaredLost,
            Set<Integer> late) {
        this.late = late;
        storedIncarnations.putAll(counted);
        for (Inventory inventory : inventories) {
            int broker = inventory.brokerId();
            if (present.put(broker, inventory) != null) {
                throw new MoveFailure("two data directories belong to one broker: brokerId=" + broker
                        + "; give only the one that it used last");
            }
            if (incarnation(broker) > inventory.incarnation() && !areRunning() && !declaredLost.contains(broker)) {
                throw new MoveFailure("the broker has run since this inventory or copy was made: brokerId="
                        + broker
                        + ", incarnation=" + inventory.incarnation() + ", storeIncarnation=" + incarnation(broker)
                        + "; take a new inventory or, if the directory came from a backup, add --lost-broker "
                        + broker);
            }
        }
        // A broker may report under incarnation 9, which it has begun for this inventory. If another broker has already
        // seen 9, the directory is an older copy. Counting 10 for it makes it outdated (R7b).
        inventories.stream()
                .filter(inventory -> !late.contains(inventory.brokerId()))
                .flatMap(inventory -> inventory.memory().stream())
                .flatMap(memory -> memory.brokers().stream())
                .forEach(seen -> storedIncarnations.merge(
                        seen.broker(), seen.incarnation() + (hasNewIncarnation(seen.broker()) ? 1 : 0), Math::max));
        lost.addAll(storedIncarnations.keySet());
        lost.addAll(stale.absent());
        lost.removeAll(present.keySet());
        lost.removeAll(stale.retired());
        lost.addAll(declaredLost);
        awaited = lost.stream()
                .filter(broker -> areRunning() && !declaredLost.contains(broker))
                .toList();
    }

    private boolean hasNewIncarnation(int broker) {
        return Optional.ofNullable(present.get(broker))
                .flatMap(Inventory::memory)
                .filter(Inventory.Memory::isNew)
                .isPresent();
    }

    /** Returns the highest incarnation that the store or a running broker knows, or 0. */
    long lastSeen(int broker) {
        return storedIncarnations.getOrDefault(broker, 0L);
    }

    /** Returns whether running brokers have made the inventories, and not the command from stopped directories. */
    boolean areRunning() {
        return present.values().stream()
                .allMatch(inventory -> inventory.memory().isPresent());
    }

    /** Returns whether every reporting broker is running and can hold a partition (R40), which release 0.6 cannot. */
    boolean knowHolds() {
        return present.values().stream()
                .allMatch(inventory ->
                        inventory.memory().filter(Inventory.Memory::knowsHolds).isPresent());
    }

    /** Returns whether there are brokers, and all of them have reported only after the repair. */
    boolean areLate(Set<Integer> brokers) {
        return !brokers.isEmpty() && late.containsAll(brokers);
    }

    /**
     * Returns the topics whose deletion a broker has seen (R38). A broker that has missed an earlier repair is ignored,
     * because that repair may have resumed the topic, and the deletion would destroy the records since then.
     */
    Set<UUID> deletedTopics() {
        long epoch =
                present.values().stream().mapToLong(Inventory::controllerEpoch).reduce(0, Math::max);
        return present.values().stream()
                .filter(inventory -> !StoreRollback.isRebuiltBetween(inventory.controllerEpoch(), epoch))
                .flatMap(inventory -> inventory.deletedTopics().stream())
                .collect(Collectors.toSet());
    }

    private boolean isOutdated(int broker) {
        return incarnation(broker) > inventory(broker).incarnation();
    }

    List<Integer> present() {
        return List.copyOf(present.keySet());
    }

    /** Returns the brokers that the store or the operator names, are not retired, and have no current directory. */
    Set<Integer> lost() {
        return lost;
    }

    /** Returns the lost brokers that may still report to a repair. */
    List<Integer> awaited() {
        return awaited;
    }

    boolean isLost(int broker) {
        return lost.contains(broker) || !present.containsKey(broker);
    }

    Condition condition(int broker) {
        return isLost(broker) || isOutdated(broker)
                ? Condition.FLUSHED_LOST
                : inventory(broker).condition();
    }

    /** Includes earlier losses, if a partition still relies on an entry from before them. -1 means no entry. */
    Condition condition(int broker, long entry) {
        return isLost(broker) || entry < 0
                ? condition(broker)
                : inventory(broker)
                        .memory()
                        .map(memory -> memory.since(entry))
                        .filter(since -> since.compareTo(condition(broker)) > 0)
                        .orElse(condition(broker));
    }

    /** Returns whether a replica in this condition may lack records that it has acknowledged with this durability. */
    static boolean mayLackRecords(Condition condition, Durability durability) {
        return condition == Condition.FLUSHED_LOST
                || (condition == Condition.UNFLUSHED_LOST && !durability.requiresFsync());
    }

    /**
     * Returns the value for the broker's incarnation counter (R6). No margin is added, because a broker that finds a
     * higher number takes its directory for an old copy (R7b).
     */
    long incarnation(int broker) {
        return Math.max(inventory(broker).incarnation(), lastSeen(broker));
    }

    /**
     * Returns an ISR entry under which the broker can be elected (R7). One that is not intact is electable only in its
     * next incarnation, which starts with the log that the inventory describes.
     */
    Replica isrEntry(int broker) {
        boolean isIntact = (areRunning() || inventory(broker).condition() == Condition.INTACT) && !isOutdated(broker);
        return new Replica(broker, incarnation(broker) + (isIntact ? 0 : 1));
    }

    private Inventory inventory(int broker) {
        return Objects.requireNonNull(present.get(broker));
    }
}
