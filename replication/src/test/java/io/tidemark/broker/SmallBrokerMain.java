package io.tidemark.broker;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** A broker process that prints its address, prints the counter named by each input line, and exits at end of input. */
final class SmallBrokerMain {
    private SmallBrokerMain() {}

    /** The argument is the data directory. */
    public static void main(String[] arguments) throws IOException {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try (Broker broker = Broker.start(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(Path.of(arguments[0]))
                .coordination("local:")
                .segmentBytes(8 << 20)
                .dataBytesMax(64 << 20)
                .build())) {
            System.out.println("address " + broker.address());
            for (String name = input.readLine(); name != null; name = input.readLine()) {
                System.out.println("counter " + broker.counters().get(name));
            }
        }
        System.out.println("end");
    }
}
