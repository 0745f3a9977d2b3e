package io.tidemark.spring;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.ClientConfig;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.log.setting.Setting;
import io.tidemark.log.setting.Setting.Section;
import io.tidemark.security.SecurityConfig;
import io.tidemark.text.Spelling;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Maps Spring's property names to the keys of brokers, clients and the starter. Separators and case are ignored. */
final class PropertyNames {
    /** What a key configures. */
    enum Target {
        STARTER,
        BROKER,
        CLIENT
    }

    /** A key as its target spells it, such as {@code data.directory}. */
    record ConfigKey(Target target, String name) {
        /** Returns the name in Spring's style. With dashes, no key is the parent of another in YAML. */
        String property() {
            boolean isGrouped = Stream.of("outbox.", "inbox.", "backup.").anyMatch(name::startsWith);
            String dashed = name.replace('.', '-');
            return (target == Target.CLIENT ? "tidemark.client." : "tidemark.")
                    + (isGrouped ? dashed.replaceFirst("-", ".") : dashed);
        }

        boolean isSecurity() {
            return SecurityConfig.KEYS.contains(name)
                    || CoordinationSecurity.SETTINGS.stream()
                            .anyMatch(setting -> name.equals("coordination." + setting));
        }

        /**
         * Returns the names by which to ask a source that does not list this key. A lookup may be a remote call, so
         * only security keys are tried with every mixture of dots and dashes.
         */
        List<String> spellings() {
            String prefix = new ConfigKey(target, "").property();
            Set<String> names = new LinkedHashSet<>(List.of(property(), prefix + name));
            if (isSecurity()) {
                mix(prefix, name, names);
            }
            return List.copyOf(names);
        }

        private static void mix(String start, String rest, Set<String> names) {
            int dot = rest.indexOf('.');
            if (dot < 0) {
                names.add(start + rest);
                return;
            }
            mix(start + rest.substring(0, dot) + '.', rest.substring(dot + 1), names);
            mix(start + rest.substring(0, dot) + '-', rest.substring(dot + 1), names);
        }
    }

    private static final Section SPRING_BOOT = new Section("Spring Boot");
    /** Filled during class initialization, and never changed afterwards. */
    private static final List<Setting<?>> SETTINGS = new ArrayList<>();

    static final ConfigKey ENABLED = add(
            Target.STARTER, SPRING_BOOT.define("tidemark.enabled", true).describedAs("False turns the starter off"));
    static final ConfigKey BROKER_ENABLED = add(
            Target.STARTER,
            SPRING_BOOT
                    .define("tidemark.broker-enabled", "")
                    .defaultInWords("On if a broker key is set")
                    .describedAs("False starts no broker, even if broker keys are set"));
    static final ConfigKey TEMPORARY_ERRORS = add(
            Target.STARTER,
            SPRING_BOOT
                    .define("tidemark.listener-temporary-errors", "outages")
                    .describedAs("The errors of listener methods that use no attempt: `outages` of a data store,"
                            + " `transient` for lost connections, query timeouts, lock conflicts and HTTP I/O errors,"
                            + " or `none`"));
    static final ConfigKey MACHINE_NAME = add(
            Target.STARTER,
            SPRING_BOOT
                    .define("tidemark.machine-name", "")
                    .describedAs("Replicates the `StateMachine` bean under this name"));
    static final ConfigKey MACHINE_STRICT_RESULTS = add(
            Target.STARTER,
            SPRING_BOOT
                    .define("tidemark.machine-strict-results", false)
                    .describedAs("True makes the state machine's host unhealthy if its results differ from those of"
                            + " other hosts"));
    static final ConfigKey OUTBOX_NAME = add(
            Target.STARTER,
            SPRING_BOOT
                    .define("tidemark.outbox.name", "")
                    .describedAs("Creates the `TidemarkOutbox` bean. All instances of a service use the same name"));
    static final ConfigKey OUTBOX_ADOPT_ROWS = add(
            Target.STARTER,
            SPRING_BOOT
                    .define("tidemark.outbox.adopt-rows", false)
                    .describedAs("True makes a starting instance take the outbox's rows that wait for other clusters."
                            + " Set it only while a new cluster replaces a lost one"));
    static final ConfigKey INBOX_RETENTION = add(
            Target.STARTER,
            SPRING_BOOT
                    .define("tidemark.inbox.retention", "")
                    .defaultInWords("As long as the record can be delivered again")
                    .describedAs("How long a listener with an inbox remembers a record, with the unit `s`, `m`, `h` or"
                            + " `d`. After that, it would apply the record again"));
    static final ConfigKey BACKUP_LOCATION = add(
            Target.STARTER,
            SPRING_BOOT
                    .define("tidemark.backup.location", "")
                    .describedAs("Backs the cluster up to this existing directory, or to a URI such as"
                            + " `s3://bucket/shop`. An empty value turns the backup off"));
    static final ConfigKey BACKUP_RESTORE = add(
            Target.STARTER,
            SPRING_BOOT
                    .define("tidemark.backup.restore-if-empty", false)
                    .describedAs("True restores the backup at the start if the broker has never had a record, as after"
                            + " the loss of its volume. The start fails if a used volume lacks records of the backup."
                            + " Needs `local:`"));
    static final ConfigKey BACKUP_INTERVAL = add(
            Target.STARTER,
            SPRING_BOOT
                    .define("tidemark.backup.interval", "1m")
                    .describedAs("The time between restore points, with the unit `ms`, `s`, `m`, `h` or `d`"));
    static final ConfigKey BACKUP_KEEP = add(
            Target.STARTER,
            SPRING_BOOT
                    .define("tidemark.backup.keep", "")
                    .defaultInWords("What the backup has stored, at first 7 days")
                    .describedAs("How long restore points are kept, with the unit `s`, `m`, `h` or `d`"));
    static final ConfigKey BACKUP_EXCLUDE = add(
            Target.STARTER,
            SPRING_BOOT
                    .define("tidemark.backup.exclude", "")
                    .describedAs("A list of regular expressions. The backup leaves out a topic if one of them matches"
                            + " its whole name"));
    static final ConfigKey BACKUP_WORK_DIRECTORY = add(
            Target.STARTER,
            SPRING_BOOT
                    .define("tidemark.backup.work-directory", "")
                    .defaultInWords("The JVM's temporary directory")
                    .describedAs("Where the backup keeps up to 256 MiB of records until they are uploaded"));
    static final ConfigKey BOOTSTRAP_SERVERS = add(
            Target.CLIENT,
            SPRING_BOOT
                    .define("tidemark.client.bootstrap-servers", "")
                    .defaultInWords("The embedded broker")
                    .describedAs("Broker addresses, or a coordination URI. The start fails if no broker replies, unless"
                            + " the embedded broker is `FENCED`, or there are addresses and an outbox"));

    // The actuator configuration reads these.
    static {
        SETTINGS.add(SPRING_BOOT
                .define("management.health.tidemark.enabled", true)
                .describedAs("False removes the health indicator, and makes"
                        + " `management.health.tidemark.readiness.enabled` default to false"));
        SETTINGS.add(SPRING_BOOT
                .define("management.health.tidemark.readiness.enabled", "")
                .defaultInWords("Only until the first catch-up")
                .describedAs("True makes the application's readiness follow the broker at all times. False makes it"
                        + " independent of the broker"));
    }

    static final String PREFIX = "tidemark";

    private static final Pattern IGNORED = Pattern.compile("[^a-z0-9]+");
    private static final int TYPO_EDITS_MAX = 2;

    /** Shorter keys are within two edits of unrelated words, as {@code host} is of {@code home}. */
    private static final int TYPO_LENGTH_MIN = 7;

    private static final Map<String, ConfigKey> KEYS = Stream.of(
                    Stream.of(ENABLED, BROKER_ENABLED, TEMPORARY_ERRORS, MACHINE_NAME, MACHINE_STRICT_RESULTS),
                    Stream.of(OUTBOX_NAME, OUTBOX_ADOPT_ROWS, INBOX_RETENTION, BOOTSTRAP_SERVERS),
                    Stream.of(BACKUP_LOCATION, BACKUP_RESTORE),
                    Stream.of(BACKUP_INTERVAL, BACKUP_KEEP, BACKUP_EXCLUDE, BACKUP_WORK_DIRECTORY),
                    BrokerConfig.keys().stream().map(name -> new ConfigKey(Target.BROKER, name)),
                    ClientConfig.keys().stream().map(name -> new ConfigKey(Target.CLIENT, name)))
            .flatMap(Function.identity())
            .collect(Collectors.toUnmodifiableMap(key -> letters(key.property()), Function.identity()));

    private PropertyNames() {}

    private static ConfigKey add(Target target, Setting<?> property) {
        SETTINGS.add(property);
        String prefix = new ConfigKey(target, "").property();
        return new ConfigKey(target, property.key().substring(prefix.length()).replace('-', '.'));
    }

    /** Returns the definitions of the properties that the starter adds. */
    static List<Setting<?>> settings() {
        return List.copyOf(SETTINGS);
    }

    static Collection<ConfigKey> all() {
        return KEYS.values();
    }

    static boolean hasPrefix(String property) {
        return property.matches("(?i)tidemark[._\\[].+");
    }

    static Optional<ConfigKey> find(String property) {
        return Optional.ofNullable(KEYS.get(letters(property)));
    }

    /** Returns whether a name with another prefix ends with a security property. */
    static boolean endsWithSecurityKey(String name) {
        String letters = letters(name);
        int start = letters.lastIndexOf(PREFIX);
        return start >= 0
                && find(letters.substring(start)).filter(ConfigKey::isSecurity).isPresent();
    }

    /** Returns the key that an unknown property probably misspells. */
    static Optional<ConfigKey> nearest(String property) {
        return Spelling.nearest(letters(property), KEYS.keySet(), TYPO_EDITS_MAX)
                .filter(name -> name.length() - PREFIX.length() >= TYPO_LENGTH_MIN)
                .map(KEYS::get);
    }

    /** Like Spring's binder, ignores everything but letters and digits. */
    static String letters(String property) {
        return IGNORED.matcher(property.toLowerCase(Locale.ROOT)).replaceAll("");
    }
}
