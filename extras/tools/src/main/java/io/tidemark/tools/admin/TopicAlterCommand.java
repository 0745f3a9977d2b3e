package io.tidemark.tools.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.MoveOptions;
import io.tidemark.client.MoveProgress;
import io.tidemark.client.NewTopic;
import io.tidemark.client.TopicDescription;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.text.LogText;
import io.tidemark.text.Spelling;
import io.tidemark.tools.cli.ClientCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic alter}. */
@Command(
        name = "alter",
        description = "Changes the configuration or the replication factor of a topic, without a restart.")
final class TopicAlterCommand extends ClientCommand implements Callable<Integer> {
    private static final String MIN_ISR = "min.isr";
    private static final String DURABILITY = "durability";

    @Parameters(paramLabel = "NAME", arity = "0..1", description = "The name of the topic.")
    private String name = "";

    @Option(names = "--all", description = "Change the durability or min.isr of every topic, instead of naming one.")
    private boolean isForAll;

    @Option(names = "--durability", paramLabel = "KIND", description = "fsynced or replicated.")
    private NewTopic.@Nullable Durability durability;

    @Option(
            names = "--config",
            paramLabel = "SETTING=VALUE",
            description = "min.isr (1 to the replication factor), durability, " + TopicCreateCommand.SETTINGS)
    private Map<String, String> config = new TreeMap<>();

    @Option(
            names = "--reset",
            paramLabel = "SETTING",
            description = "Reset a setting other than min.isr to the broker default. May be repeated.")
    private List<String> reset = new ArrayList<>();

    @Option(
            names = "--replication-factor",
            paramLabel = "N",
            description = "Add or remove replicas until each partition has N, and wait for that. Repeat it to resume.")
    private @Nullable Integer factor;

    @Mixin
    private MoveFlags move = new MoveFlags();

    @Option(names = "--json", description = "Print the topic, or with --replication-factor the moves, as JSON.")
    private boolean json;

    @Override
    public Integer call() {
        if (isForAll != name.isEmpty()) {
            throw usageError("specify either the NAME of a topic or --all");
        }
        Map<String, String> changes = new TreeMap<>(config);
        reset.stream().filter(this::isKnownOrWarn).forEach(setting -> changes.put(setting, ""));
        if (durability != null && changes.put(DURABILITY, durability.name().toLowerCase(Locale.ROOT)) != null) {
            throw usageError("the durability is given twice; use only --durability");
        }
        if (isForAll) {
            return alterAll(changes);
        }
        alterOne(changes);
        return 0;
    }

    /** Allows no other keys, because one wrong retention would delete the records of the whole cluster. */
    private int alterAll(Map<String, String> changes) {
        boolean hasOtherOptions = factor != null || move.isAnySet() || json;
        if (hasOtherOptions || changes.isEmpty() || !Set.of(DURABILITY, MIN_ISR).containsAll(changes.keySet())) {
            throw usageError("--all takes only --durability and --config min.isr=N, and needs one of them");
        }
        try (Client client = cluster.connect()) {
            return new AllTopics(client.admin(), out(), err()).alter(changes) ? 0 : 1;
        }
    }

    private void alterOne(Map<String, String> changes) {
        if (factor != null) {
            if (!changes.isEmpty() && (move.isDryRun() || !changes.keySet().equals(Set.of(MIN_ISR)))) {
                throw usageError("with --replication-factor, only min.isr can be set, and not in a dry run");
            }
            setFactor(factor, changes);
            return;
        }
        if (changes.isEmpty() && reset.isEmpty()) {
            throw usageError("nothing to change: specify --config or --reset, or --replication-factor");
        }
        if (move.isAnySet()) {
            throw usageError("--dry-run, --throttle and --timeout need --replication-factor");
        }
        try (Client client = cluster.connect()) {
            Admin admin = client.admin();
            if (!changes.isEmpty()) {
                admin.alterTopic(name, changes);
            }
            if (json) {
                TopicDescription topic = admin.describeTopic(name);
                TopicPrinter.json(out(), topic, null);
            } else {
                out().println(changes.isEmpty() ? "nothing was changed" : "changed topic=" + name + " " + changes);
                if (RetentionNote.KEYS.stream().anyMatch(changes::containsKey)) {
                    // The broker that replies may not have seen the change yet.
                    TopicConfig seen = new TopicConfig(admin.describeTopic(name).settings());
                    out().flush();
                    err().println(RetentionNote.of(seen.with(changes).toMap()));
                }
            }
        }
    }

    private boolean isKnownOrWarn(String setting) {
        String key = setting.strip();
        boolean isKnown = key.equals(MIN_ISR) || key.equals(DURABILITY) || TopicConfig.NAMES.contains(key);
        if (!isKnown) {
            err().println("warning: an unknown setting is not reset: setting=" + LogText.escape(key)
                    + Spelling.suggestion(key, TopicConfig.NAMES));
        }
        return isKnown;
    }

    /** Orders the two changes so that min ISR never exceeds the factor. */
    private void setFactor(int replicas, Map<String, String> changes) {
        MoveOptions options = move.options(err());
        try (Client client = cluster.connect()) {
            Admin admin = client.admin();
            boolean isLower =
                    replicas >= 1 && replicas < admin.describeTopic(name).replicationFactor();
            alterIfNeeded(admin, isLower ? changes : Map.of());
            MoveProgress result = admin.setReplicationFactor(name, replicas, options);
            alterIfNeeded(admin, isLower ? Map.of() : changes);
            move.print(out(), "changed topic=" + name + " replicationFactor=" + replicas, result, json);
        }
    }

    /** A repeated command finds its min ISR in place. */
    private void alterIfNeeded(Admin admin, Map<String, String> changes) {
        if (!changes.isEmpty()
                && admin.describeTopic(name).partitions().stream()
                        .anyMatch(partition ->
                                !Integer.toString(partition.minIsr()).equals(changes.get(MIN_ISR)))) {
            admin.alterTopic(name, changes);
        }
    }
}
