package io.tidemark.broker;

import static io.tidemark.watchdog.TestDeadline.DEADLINE;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Listener;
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

    /** Takes the brokers, and whether to use transactions. Copies each number from "in" to "out". */
    public static void main(String[] args) throws IOException {
        try (Client client = Client.connect(
                args[0], ClientConfig.builder().connectTimeout(DEADLINE).build())) {
            Listener.Builder<String> builder = client.listen(ListenerCase.IN, "g")
                    .workers(2)
                    .attempts(3, Duration.ofMillis(5))
                    .deadLetters("dead")
                    .consumer(config -> config.sessionTimeout(Duration.ofSeconds(6)));
            (Boolean.parseBoolean(args[1]) ? builder.transactional() : builder).start(message -> {
                int number = Integer.parseInt(message.value());
                message.send(new ProducerRecord(
                        "out",
                        message.record().partition(),
                        null,
                        message.record().value()));
                if (isPoison(number) || (number % 41 == 0 && message.attempt() == 1)) {
                    throw new IllegalStateException("injected");
                }
            });
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }
}
