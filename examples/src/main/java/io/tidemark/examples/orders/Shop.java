package io.tidemark.examples.orders;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.DeadLetter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.stereotype.Component;
import org.springframework.util.FileSystemUtils;

/** Runs the {@link OrderService} with an embedded broker, a bank that is sometimes busy, and two bad orders. */
@SpringBootApplication(proxyBeanMethods = false)
public class Shop {
    static final int ORDERS = 100;

    /** The value of the topic's records. */
    record Order(String id, int cents) {}

    /** Stands for a bank, which fails the first request for some orders. */
    @Component
    static class Billing {
        private final Set<String> billed = ConcurrentHashMap.newKeySet();
        private final Set<String> seen = ConcurrentHashMap.newKeySet();
        private final CountDownLatch open = new CountDownLatch(ORDERS);

        void bill(Order order) {
            if (order.cents() < 0) {
                throw new IllegalArgumentException("negative amount");
            }
            if (seen.add(order.id()) && order.cents() % 25 == 0) {
                throw new IllegalStateException("the bank is busy");
            }
            // An order can arrive twice, so billing must be idempotent.
            if (billed.add(order.id())) {
                open.countDown();
            }
        }
    }

    public static void main(String[] args) throws Exception {
        Path directory = Files.createTempDirectory("tidemark-example");
        try {
            run(directory).forEach(System.out::println);
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    /** Returns a line for the bills, and one for each dead letter. */
    static List<String> run(Path directory) throws InterruptedException {
        try (ConfigurableApplicationContext context = SpringApplication.run(
                        Shop.class,
                        "--tidemark.broker-id=1",
                        "--tidemark.data-directory=" + directory,
                        "--tidemark.coordination=local:",
                        "--spring.main.banner-mode=off");
                Consumer dead = context.getBean(Client.class).consumer()) {
            OrderService service = context.getBean(OrderService.class);
            service.tidemark().send("orders", "garbled", "{oops").join();
            service.place(new Order("refund", -1)).join();
            for (int i = 0; i < ORDERS; i++) {
                service.place(new Order("order-" + i, i)).join();
            }
            // Each partition is handled in order, so the two bad orders are dead once the others are billed.
            if (!service.billing().open.await(2, TimeUnit.MINUTES)) {
                throw new IllegalStateException("the orders were not billed in time");
            }
            List<String> lines =
                    new ArrayList<>(List.of(service.billing().billed.size() + " orders are billed"));
            dead.assign("orders.dead");
            while (lines.size() < 3) {
                dead.poll(Duration.ofSeconds(1)).forEach(record -> lines.add(describe(record)));
            }
            return lines;
        }
    }

    private static String describe(ConsumedRecord record) {
        DeadLetter letter = DeadLetter.of(record).orElseThrow();
        return "dead letter: key=" + new String(Objects.requireNonNull(record.key()), UTF_8) + ", attempts="
                + letter.attempts() + ", error=" + letter.error().split(":", -1)[0];
    }
}
