package io.tidemark.examples.orders;

import io.tidemark.client.NewTopic;
import io.tidemark.examples.orders.Shop.Billing;
import io.tidemark.examples.orders.Shop.Order;
import io.tidemark.spring.TidemarkListener;
import io.tidemark.spring.TidemarkTemplate;
import java.util.concurrent.CompletableFuture;
import org.springframework.context.annotation.Bean;
import org.springframework.stereotype.Service;

/** Sends orders as JSON, and bills them with three workers, retries and dead letters. */
@Service
record OrderService(TidemarkTemplate tidemark, Billing billing) {
    @Bean
    static NewTopic orders() {
        return NewTopic.builder("orders").partitions(3).build();
    }

    CompletableFuture<?> place(Order order) {
        return tidemark.send("orders", order.id(), order);
    }

    @TidemarkListener(topic = "orders", group = "billing", workers = "3", attempts = "3", deadLetters = "orders.dead")
    void on(Order order) {
        billing.bill(order);
    }
}
