package io.tidemark.tools.demo;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;

/** The phrases in which the demo describes brokers and a failover. Stateless. */
final class Story {
    private Story() {}

    static String count(long count, String singular, String plural) {
        return String.format(Locale.ROOT, "%,d %s", count, count == 1 ? singular : plural);
    }

    static String brokers(List<Integer> ids) {
        return named("broker", ids);
    }

    /** Names a killed broker and its roles. */
    static String victim(int broker, boolean isKilledAsFollower, List<Integer> ledPartitions, boolean isController) {
        List<String> roles = new ArrayList<>();
        if (isKilledAsFollower) {
            roles.add("follower of partition 0");
        }
        if (!ledPartitions.isEmpty()) {
            roles.add("leader of " + named("partition", ledPartitions));
        }
        if (isController) {
            roles.add("controller");
        }
        return "broker " + broker + " (" + String.join(", ", roles) + ")";
    }

    /**
     * Says who took over.
     *
     * @param leaders the new leader of each partition that needed one
     * @param millis from the kill until the last election, or without one, until the broker had left the ISRs
     */
    static String failover(Map<Integer, Integer> leaders, long millis, OptionalInt newController) {
        Map<Integer, List<Integer>> byLeader = new TreeMap<>();
        new TreeMap<>(leaders)
                .forEach((partition, leader) -> byLeader.computeIfAbsent(leader, id -> new ArrayList<>())
                        .add(partition));
        List<String> parts = new ArrayList<>();
        byLeader.forEach(
                (leader, partitions) -> parts.add("broker " + leader + " took over " + named("partition", partitions)));
        return String.format(
                Locale.ROOT,
                "within %,d ms of the kill, %s%s",
                millis,
                parts.isEmpty() ? "the leaders continued without it" : list(parts),
                newController.isPresent() ? "; broker " + newController.getAsInt() + " is the controller" : "");
    }

    private static String named(String noun, List<Integer> ids) {
        return noun
                + (ids.size() == 1 ? " " : "s ")
                + list(ids.stream().map(String::valueOf).toList());
    }

    private static String list(List<String> items) {
        int last = items.size() - 1;
        return last == 0 ? items.get(0) : String.join(", ", items.subList(0, last)) + " and " + items.get(last);
    }
}
