package io.tidemark.kafkatests;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import org.apache.kafka.tools.ConfigCommand;
import org.apache.kafka.tools.GetOffsetShell;
import org.apache.kafka.tools.GroupsCommand;
import org.apache.kafka.tools.TransactionsCommand;
import org.apache.kafka.tools.consumer.ConsoleConsumer;
import org.apache.kafka.tools.consumer.group.ConsumerGroupCommand;

/** The files and commands in the code blocks of "Moving from Kafka", with a test's addresses. */
final class MovingGuide {
    private static final Path PAGE = Path.of("../../docs/guide/moving-from-kafka.md");
    private static final Map<String, KafkaTool> TOOLS = Map.of(
            "kafka-transactions.sh", TransactionsCommand::main,
            "kafka-groups.sh", GroupsCommand::main,
            "kafka-get-offsets.sh", GetOffsetShell::main,
            "kafka-console-consumer.sh", ConsoleConsumer::main,
            "kafka-consumer-groups.sh", ConsumerGroupCommand::main,
            "kafka-configs.sh", ConfigCommand::main);

    private final String text;
    private final List<String> commands = new ArrayList<>();

    MovingGuide(String kafka, String tidemark) throws IOException {
        text = Files.readString(PAGE).replace("kafka:9092", kafka).replace("tidemark:9093", tidemark);
        blocks(text, "sh").forEach(block -> block.replace("\\\n", "").lines().forEach(commands::add));
    }

    /** Returns the brokers' settings without the port. */
    static Properties brokerSettings() throws IOException {
        Properties settings = parse(blocks(Files.readString(PAGE), "properties").get(0));
        settings.remove("kafka.port");
        return settings;
    }

    String mirrorMakerFile() {
        return blocks(text, "properties").get(1);
    }

    Properties consumerSettings() throws IOException {
        return parse(blocks(text, "properties").get(2));
    }

    /** Takes the page's next command, which must call this script, and returns its arguments. */
    String[] next(String script) {
        String[] command = commands.remove(0).strip().split(" +", 2);
        assertEquals(script, command[0]);
        return command[1].split(" +", -1);
    }

    /** Runs the page's next command until its output has all the parts. */
    void expect(String script, List<String> parts) {
        String[] arguments = next(script);
        StringBuilder output = new StringBuilder();
        try {
            Clients.await(script + " to print " + parts, () -> {
                output.replace(0, output.length(), TOOLS.get(script).run(0, arguments));
                return parts.stream().allMatch(part -> output.indexOf(part) >= 0);
            });
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "; last output: " + output, e);
        }
    }

    List<String> remainingCommands() {
        return commands;
    }

    private static List<String> blocks(String text, String language) {
        return Pattern.compile("(?s)```" + language + "\n(.*?) *```")
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static Properties parse(String block) throws IOException {
        Properties properties = new Properties();
        properties.load(new StringReader(block));
        return properties;
    }
}
