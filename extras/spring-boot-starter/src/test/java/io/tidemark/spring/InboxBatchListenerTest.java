package io.tidemark.spring;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.coordination.TcpProxy;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;

@Tag("slow")
class InboxBatchListenerTest extends DatabaseCase {
    static class Billing {
        final List<String> orders = new CopyOnWriteArrayList<>();

        @TidemarkListener(topic = "orders", group = "bill", inbox = true, batch = "1000")
        void bill(List<String> batch) {
            orders.addAll(batch);
        }
    }

    @Test
    void shouldTakeNoRoundTripForEachRecordAndForgetDeletedOnes() {
        List<String> sent = IntStream.range(0, 2000).mapToObj(i -> "order " + i).toList();
        try (TcpProxy proxy = TcpProxy.to(postgres.port());
                ConfigurableApplicationContext context = run(
                        List.of(Billing.class),
                        "--url=jdbc:postgresql://127.0.0.1:" + proxy.port() + "/tidemark?user=tidemark",
                        "--connections=1")) {
            Billing billing = context.getBean(Billing.class);
            context.stop();
            try (Producer producer = context.getBean(Client.class).producer()) {
                sent.forEach(order -> producer.send(Topic.of("orders", ValueCodec.utf8()), "key", order)
                        .join());
            }
            long before = proxy.roundTrips();
            context.start();
            await("the orders", () -> billing.orders.size() >= sent.size());
            assertEquals(sent, billing.orders);
            long roundTrips = proxy.roundTrips() - before;
            assertTrue(roundTrips < sent.size() / 10, "roundTrips=" + roundTrips);

            context.stop();
            context.getBean(Client.class).admin().deleteRecords("orders", 0, -1);
            sql.execute("UPDATE tidemark_inbox SET expires_at = expires_at - interval '15 days'");
            context.start();
            await(
                    "the sweep",
                    () -> sql.queryForList("SELECT 1 FROM tidemark_inbox WHERE partition = 0")
                            .isEmpty());
        }
    }
}
