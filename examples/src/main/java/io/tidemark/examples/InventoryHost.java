package io.tidemark.examples;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.TidemarkException;
import io.tidemark.examples.Inventory.Change;
import io.tidemark.examples.Inventory.Receipt;
import io.tidemark.statemachine.Replicated;
import io.tidemark.statemachine.RequestId;
import io.tidemark.statemachine.StateMachine;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.function.ToIntFunction;

/**
 * One process of the inventory service: a broker with its ZooKeeper member, and the {@link Inventory}. In place of an
 * HTTP API, it answers each line of its standard input with one line.
 */
public final class InventoryHost {
    /** The reply to a call that failed, and may be repeated. */
    static final String FAILED = "failed";

    private InventoryHost() {}

    /** Takes the broker id, the data directory, the coordination URI and, to keep the state on disk, a file. */
    public static void main(String[] args) throws IOException, SQLException {
        BrokerConfig config = BrokerConfig.builder()
                .brokerId(Integer.parseInt(args[0]))
                .dataDirectory(Path.of(args[1]))
                .coordination(args[2])
                .port(0)
                // These two shorten the failovers. The defaults tolerate longer pauses.
                .sessionTtl(Duration.ofSeconds(3))
                .brokerSilenceMax(Duration.ofSeconds(1))
                .build();
        if (args.length > 3) {
            try (StoredInventory inventory = new StoredInventory(Path.of(args[3]))) {
                serve(config, inventory, inventory::left);
            }
        } else {
            Inventory inventory = new Inventory();
            serve(config, inventory, inventory::left);
        }
    }

    private static void serve(BrokerConfig config, StateMachine<Change, Receipt> inventory, ToIntFunction<String> left)
            throws IOException {
        try (Broker broker = Broker.start(config);
                Replicated<Change, Receipt> node = Inventory.replicate(inventory, broker);
                Client client = broker.client()) {
            var requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = requests.readLine(); line != null; line = requests.readLine()) {
                System.out.println(reply(line.split(" ", -1), left, node, client));
            }
        }
    }

    private static Object reply(
            String[] words, ToIntFunction<String> left, Replicated<Change, Receipt> node, Client client) {
        try {
            return switch (words[0]) {
                case "id" -> node.newRequestId();
                case "change" -> {
                    Change change = new Change(words[2], Integer.parseInt(words[3]));
                    Receipt receipt =
                            node.submit(RequestId.parse(words[1]), change).join();
                    yield receipt.accepted() + " " + receipt.left();
                }
                case "left" -> node.read(() -> left.applyAsInt(words[1])).join();
                case "in-sync" ->
                    !client.admin()
                            .describeTopic("inventory.commands")
                            .partitions()
                            .get(0)
                            .isUnderReplicated();
                default -> throw new IllegalArgumentException("unknown request: " + words[0]);
            };
        } catch (CompletionException | TidemarkException failed) {
            System.err.println("a call failed: " + failed.getMessage());
            return FAILED;
        }
    }
}
