package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Starts no broker, so nothing connects to these addresses, and no name is looked up. */
class DefaultHostTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "zk://zk1:2181/t | | 127.0.0.1 | clusterHosts=[zk1]",
                "etcd://[2001:db8::1]:2379/t | | 127.0.0.1 | clusterHosts=[2001:db8::1]",
                "postgresql://db1,db2/shop/orders | | 127.0.0.1 | clusterHosts=[db1, db2]",
                "zk://localhost:2181/t | | h1 | clusterHosts=[h1]",
                "local:memory | ::1 | h1 | clusterHosts=[h1]",
                "zk://zk1:2181/t | 192.0.2.1 | localhost | another broker has a loopback address",
                "zk://zk1:2181/t | 192.0.2.1 | 192.0.2.2 |",
                "zk://zk1:2181/t | 127.0.0.1 | 127.0.0.2 |",
                "etcd://[::1]:2379/t | | localhost |",
                "zk://zk1:2181/t | 127.0.0.1 | h1 | clusterHosts=[h1]",
                "local:memory | ::ffff:127.0.1.1 | 203.0.113.2 | broker 1 has a loopback address",
                "local: | | 127.0.0.1 |"
            })
    void shouldWarnIfOnlyAPartOfTheClusterIsOnLoopback(String uri, String host, String otherBroker, String expected) {
        var builder = BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(Path.of("unused"))
                .coordination(uri);
        BrokerConfig config = (host == null ? builder : builder.host(host)).build();

        String warning = DefaultHost.warning(config, List.of(config.advertisedHost(), otherBroker))
                .orElse("");

        assertTrue(expected == null ? warning.isEmpty() : warning.contains(expected), warning);
    }
}
