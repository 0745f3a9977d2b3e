package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.log.Compression;
import io.tidemark.log.MissingCodecException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * A process without codec libraries. Runs a broker and prints its address, then reads another broker's address and
 * prints the results of consuming from and producing to it.
 */
final class WithoutCodecsMain {
    private WithoutCodecsMain() {}

    /** The argument is the data directory. */
    public static void main(String[] arguments) throws IOException {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try (Broker broker = Broker.start(BrokerConfig.builder()
                .brokerId(7)
                .dataDirectory(Path.of(arguments[0]))
                .coordination("local:")
                .build())) {
            System.out.println("address " + broker.address());
            try (Client client = Client.connect(String.valueOf(input.readLine()));
                    Consumer consumer = client.consumer()) {
                consumer.assign("orders", 0);
                consumer.poll(DEADLINE, record -> System.out.println("record " + record.offset()));
                for (int i = 0; i < 2; i++) {
                    try {
                        consumer.poll(DEADLINE, record -> System.out.println("record " + record.offset()));
                    } catch (MissingCodecException missing) {
                        System.out.println("consumer " + missing.getMessage());
                    }
                }
                System.out.println("position " + consumer.position("orders", 0));
                try {
                    client.producer(ProducerConfig.builder()
                            .compression(Compression.ZSTD)
                            .build());
                } catch (MissingCodecException missing) {
                    System.out.println("producer " + missing.getMessage());
                }
            }
            // The other side may still talk to the broker here.
            input.readLine();
        }
        System.out.println("end");
    }
}
