package io.tidemark.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.log.TopicPartition;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;

/** A service without code for its backup. It obeys the lines of its standard input, and ends with that. */
@ImportAutoConfiguration({
    TidemarkAutoConfiguration.class,
    TidemarkListenerAutoConfiguration.class,
    TidemarkActuatorAutoConfiguration.class
})
class OrdersService {
    @Bean
    static NewTopic orders() {
        return NewTopic.builder("orders").partitions(1).build();
    }

    @Bean
    static NewTopic scans() {
        return NewTopic.builder("scans").partitions(1).build();
    }

    @TidemarkListener(topic = "orders", group = "billing", id = "billing")
    void on(String order) {
        System.out.println("billed " + order);
    }

    public static void main(String[] args) throws IOException {
        ApplicationContext context = SpringApplication.run(OrdersService.class, args);
        System.out.println("started with " + contents(context.getBean(Client.class)));
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            obey(context, line);
            System.out.println("done " + line);
        }
        Runtime.getRuntime().halt(1);
    }

    private static String contents(Client client) {
        TopicPartition orders = new TopicPartition("orders", 0);
        TopicPartition scans = new TopicPartition("scans", 0);
        List<String> found = new ArrayList<>();
        try (Consumer consumer = client.consumer()) {
            var ends = consumer.endOffsets(List.of(orders, scans));
            consumer.assign(List.of(orders));
            consumer.seekToBeginning();
            while (consumer.position(orders) < ends.get(orders)) {
                consumer.poll(Duration.ofMillis(50)).forEach(record -> found.add(new String(record.value(), UTF_8)));
            }
            return found + " and " + ends.get(scans) + " scans";
        }
    }

    private static void obey(ApplicationContext context, String line) {
        TidemarkTemplate template = context.getBean(TidemarkTemplate.class);
        String argument = line.substring(line.indexOf(' ') + 1);
        if (line.startsWith("order ")) {
            template.send("orders", null, argument).join();
        } else if (line.startsWith("scan ")) {
            Random random = new Random(1);
            for (int i = 0; i < Integer.parseInt(argument); i++) {
                byte[] scan = new byte[100_000];
                random.nextBytes(scan);
                template.send("scans", null, scan).join();
            }
        } else {
            context.getBean(ListenerRegistry.class).get(argument).stop();
        }
    }
}
