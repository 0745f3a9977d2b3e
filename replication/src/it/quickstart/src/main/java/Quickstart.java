import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.NewTopic;
import java.nio.file.Files;
import java.time.Duration;

public class Quickstart {
    public static void main(String[] args) throws Exception {
        var config = BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(Files.createTempDirectory("tidemark"))
                .coordination("local:")
                .build();
        try (var broker = Broker.start(config);
                var client = broker.client()) {
            client.admin().createTopic(NewTopic.builder("orders").partitions(1).build());
            try (var producer = client.producer();
                    var consumer = client.consumer()) {
                producer.send("orders", "customer-7".getBytes(UTF_8), "two pears".getBytes(UTF_8)).join();
                consumer.assign("orders");
                consumer.seekToBeginning();
                for (var record : consumer.poll(Duration.ofSeconds(5))) {
                    System.out.println(record.offset() + " " + new String(record.value(), UTF_8));
                }
            }
        }
    }
}
