package io.tidemark.tools.cli;

import io.tidemark.client.Acks;
import io.tidemark.text.Unit;
import io.tidemark.tools.system.Machine;
import java.math.BigDecimal;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.TypeConversionException;

/** Rewrites the options of Kafka's tools to those of a command, wherever the command has an equivalent. */
public final class KafkaOptions {
    /** Each row has Kafka's option and its replacement, which may include a value. */
    private static final Map<String, String> REPLACEMENTS = """
            --bootstrap-server        --brokers
            --bootstrap-servers       --brokers
            --broker-list             --brokers
            --compression-codec       --compression
            --consumer.config         --command-config
            --delete-config           --reset
            --from-beginning          --from=beginning
            --max-messages            --max
            --offset                  --from
            --override                --set
            --producer.config         --command-config
            --reassignment-json-file  --plan
            --replica-assignment      --assignment
            --request-required-acks   --acks
            --timeout-ms              --timeout
            --zookeeper               --coordination
            """.lines()
            .map(row -> row.split(" +", -1))
            .collect(Collectors.toUnmodifiableMap(row -> row[0], row -> row[1]));

    /** Other tools write a time in the past as -15m or as 15m ago. */
    private static final Pattern AGO = Pattern.compile("-?([\\d.][\\d. a-z]*?[a-z])([ -]ago)?");

    private KafkaOptions() {}

    public static String[] translate(CommandLine root, String... args) {
        Deque<String> rest = new ArrayDeque<>(List.of(args));
        List<String> result = new ArrayList<>();
        Set<String> asParameter = new HashSet<>();
        Set<String> asOption = new HashSet<>();
        CommandSpec command = root.getCommandSpec();
        while (!rest.isEmpty() && !rest.getFirst().equals("--")) {
            String word = rest.removeFirst();
            CommandLine subcommand = command.subcommands().get(word);
            OptionSpec own = command.optionsMap().get(word.split("=", 2)[0]);
            String translated = own == null ? replace(command, word, rest) : word;
            boolean isOption = !translated.equals(word);
            if (subcommand == null && !translated.startsWith("-")) {
                (isOption ? asOption : asParameter).add(translated);
            }
            // "orders --topic orders" names one topic.
            if (!(isOption ? asParameter : asOption).contains(translated)) {
                result.add(translated);
            }
            if (subcommand != null) {
                command = subcommand.getCommandSpec();
            } else if (own != null && own.arity().min() > 0 && !word.contains("=") && !rest.isEmpty()) {
                result.add(rest.removeFirst());
            }
        }
        result.addAll(rest);
        return result.toArray(String[]::new);
    }

    /** Returns the equivalent of a word, taking its value from {@code rest} if needed, or else the word itself. */
    private static String replace(CommandSpec command, String word, Deque<String> rest) {
        String[] parts = word.split("=", 2);
        String name = parts[0];
        boolean hasValue =
                parts.length == 2 || (!rest.isEmpty() && !rest.getFirst().startsWith("--"));
        Supplier<String> value = () -> parts.length == 2 ? parts[1] : rest.removeFirst();
        if (hasValue && isParameter(command, name)) {
            return value.get();
        }
        String replacement = REPLACEMENTS.get(name);
        if (replacement == null || !command.optionsMap().containsKey(replacement.split("=", 2)[0])) {
            return word;
        }
        if (replacement.contains("=")) {
            return parts.length == 1 ? replacement : word;
        }
        return hasValue ? replacement + "=" + convert(name, value.get()) : replacement;
    }

    /** Many commands take as a parameter what others take as an option. */
    private static boolean isParameter(CommandSpec command, String name) {
        List<String> labels = switch (name) {
            case "--topic" -> command.qualifiedName().contains(" topic ") ? List.of("NAME", "TOPIC") : List.of();
            case "--group" -> List.of("GROUP");
            case "--coordination" -> List.of("URI");
            case "--data" -> List.of("DIR", "FILE|DIR");
            default -> List.of();
        };
        return command.positionalParameters().stream().anyMatch(parameter -> labels.contains(parameter.paramLabel()));
    }

    private static String convert(String name, String value) {
        if (name.equals("--timeout-ms") && value.matches("\\d+(\\.\\d+)?")) {
            return value + "ms";
        }
        return name.equals("--zookeeper") && !value.contains("://") ? "zk://" + value : value;
    }

    /** Parses an acknowledgement level, given by name or by Kafka's number. */
    public static Acks acks(String text) {
        return Stream.of(Acks.values())
                .filter(acks -> acks.name().equalsIgnoreCase(text)
                        || Byte.toString(acks.code()).equals(text))
                .findFirst()
                .orElseThrow(() -> new TypeConversionException(
                        "expected all (-1), leader (1) or none (0) but was '" + text + "'"));
    }

    /** Returns {@code beginning} or {@code end} for any of their names, and other positions unchanged. */
    public static String position(String text) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "beginning", "earliest" -> "beginning";
            case "end", "latest" -> "end";
            default -> text;
        };
    }

    /**
     * Returns a position in epoch milliseconds, or empty if it is not a time. That is either 2026-01-31T08:00:00Z, or
     * 15m for as long ago. A number without a unit is an offset.
     */
    public static OptionalLong timeMs(String text) {
        Matcher ago = AGO.matcher(text);
        try {
            if (ago.matches()) {
                BigDecimal now = BigDecimal.valueOf(Machine.now().toEpochMilli());
                return OptionalLong.of(
                        now.subtract(Unit.MILLISECONDS.convert(ago.group(1)).min(now))
                                .longValue());
            }
            return OptionalLong.of(
                    Math.max(0, OffsetDateTime.parse(text).toInstant().toEpochMilli()));
        } catch (DateTimeParseException | ArithmeticException | IllegalArgumentException e) {
            return OptionalLong.empty();
        }
    }
}
