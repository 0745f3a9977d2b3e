package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Listener;
import io.tidemark.client.Message;
import io.tidemark.client.MessageHandler;
import io.tidemark.client.ProducerRecord;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;

/** A worker process of {@link ListenerFailoverTest}. It ends with its standard input. */
final class ListenerWorkerMain {
    private ListenerWorkerMain() {}

    static boolean isPoison(int number) {
        return number % 97 == 0;
    }

    /** Takes the brokers, whether to use transactions, and the batch size. Copies each number from "in" to "out". */
    public static void main(String[] args) throws IOException {
        try (Client client = Client.connect(
                args[0], ClientConfig.builder().connectTimeout(DEADLINE).build())) {
            Listener.Builder<String> builder = client.listen(ListenerCase.IN, "g")
                    .workers(2)
                    .attempts(3, Duration.ofMillis(5))
                    .deadLetters("dead")
                    .consumer(config -> config.sessionTimeout(Duration.ofSeconds(6)));
            MessageHandler<String> handler = message -> {
                int number = Integer.parseInt(message.value());
                message.send(new ProducerRecord(
                        "out",
                        message.record().partition(),
                        null,
                        message.record().value()));
                if (isPoison(number) || (number % 41 == 0 && message.attempt() == 1)) {
                    throw new IllegalStateException("injected");
                }
            };
            (Boolean.parseBoolean(args[1]) ? builder.transactional() : builder)
                    .startBatches(Integer.parseInt(args[2]), messages -> {
                        for (Message<String> message : messages) {
                            handler.handle(message);
                        }
                    });
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }
}
