package example.boot;

import jakarta.annotation.PostConstruct;
import jakarta.annotation.PreDestroy;
import java.util.concurrent.CompletableFuture;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.stereotype.Component;

/** Uses the broker as early and as late as a bean can, without injecting it. */
@Component
class KafkaUser {
    final CompletableFuture<String> received = new CompletableFuture<>();
    private final KafkaTemplate<String, String> template;

    KafkaUser(KafkaTemplate<String, String> template) {
        this.template = template;
    }

    @PostConstruct
    void sendFirst() {
        template.send("events", "from @PostConstruct").join();
    }

    @KafkaListener(topics = "events", groupId = "host")
    void receive(String value) {
        received.complete(value);
    }

    @PreDestroy
    void sendLast() {
        long offset = template.send("events", "last").join().getRecordMetadata().offset();
        System.out.println("sent from @PreDestroy: offset=" + offset);
    }
}
