package io.tidemark.examples.billing;

import io.tidemark.client.NewTopic;
import io.tidemark.spring.TidemarkListener;
import io.tidemark.spring.TidemarkOutbox;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Stores orders, and bills each one exactly once. */
@Service
class Orders {
    /** The event, which is sent as JSON. */
    record Order(String id, int cents) {}

    private final JdbcTemplate jdbc;
    private final TidemarkOutbox outbox;

    Orders(JdbcTemplate jdbc, TidemarkOutbox outbox) {
        this.jdbc = jdbc;
        this.outbox = outbox;
    }

    @Bean
    static NewTopic ordersTopic() {
        return NewTopic.builder("orders").partitions(3).build();
    }

    @Transactional
    public void place(Order order) {
        jdbc.update("INSERT INTO orders VALUES (?, ?)", order.id(), order.cents());
        outbox.send("orders", order.id(), order);
        if (order.cents() < 0) {
            // Rolls back the row and the record.
            throw new IllegalArgumentException("negative amount");
        }
    }

    @TidemarkListener(topic = "orders", group = "billing", inbox = true)
    public void bill(Order order) {
        jdbc.update("INSERT INTO bills VALUES (?, ?)", order.id(), order.cents());
    }
}
