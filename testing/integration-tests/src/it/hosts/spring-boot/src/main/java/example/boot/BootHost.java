package example.boot;

import example.RoundTrip;
import io.netty.channel.epoll.Epoll;
import io.netty.util.Version;
import io.tidemark.statemachine.Replicated;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.availability.ApplicationAvailability;

/** Runs the starter's broker beside Actuator, Spring Kafka and a WebFlux server on Spring Boot's version of Netty. */
@SpringBootApplication
public class BootHost {
    @Autowired
    Replicated<Stock.Sell, Stock.Receipt> stock;

    public static void main(String[] uris) throws Exception {
        CompletableFuture<String> inFlight;
        try (var context = SpringApplication.run(BootHost.class)) {
            System.out.println(
                    "host netty=" + Version.identify().get("netty-transport").artifactVersion());
            System.out.println("host epoll=" + Epoll.isAvailable());
            RoundTrip.main(uris);

            var stock = context.getBean(BootHost.class).stock;
            System.out.println(stock.submit(new Stock.Sell(3, Instant.now())).join());

            var availability = context.getBean(ApplicationAvailability.class);
            System.out.println(availability.getClass().getSimpleName() + " " + availability.getReadinessState());

            String server = "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port");
            System.out.println(get(server + "/actuator/health/tidemark").join());
            System.out.println(
                    get(server + "/actuator/metrics/tidemark.broker.running").join());
            System.out.println(
                    get(server + "/actuator/metrics/tidemark.machine.lag").join());
            System.out.println(get(server + "/actuator/metrics/tidemark.backup.age.seconds")
                    .join());
            System.out.println("listener received "
                    + context.getBean(KafkaUser.class).received.join());
            inFlight = get(server + "/slow");
            context.getBean(SlowEndpoint.class).entered.join();
        }
        System.out.println("request during shutdown: " + inFlight.join());
    }

    private static CompletableFuture<String> get(String url) {
        return HttpClient.newBuilder()
                .proxy(HttpClient.Builder.NO_PROXY)
                .version(HttpClient.Version.HTTP_1_1)
                .build()
                .sendAsync(HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.ofString())
                .thenApply(HttpResponse::body);
    }
}
