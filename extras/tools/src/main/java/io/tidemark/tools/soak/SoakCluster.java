package io.tidemark.tools.soak;

import io.tidemark.client.Client;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.fixture.LinkProxy;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.cluster.Server;
import io.tidemark.tools.system.Directories;
import io.tidemark.tools.system.LocalFiles;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.ResourceUsage;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Three broker processes that advertise the ports of their proxies, and their coordination service. */
final class SoakCluster {
    static final List<Integer> IDS = List.of(1, 2, 3);

    /** A fourth broker, which runs only while another one is drained. */
    static final int SPARE = 4;

    private final Launcher launcher;
    private final SoakService service;
    private final List<Function<Launcher, Server>> factories = new ArrayList<>();
    private final Map<Integer, Server> brokers = new ConcurrentHashMap<>();
    private final List<String> addresses = new ArrayList<>();

    SoakCluster(SoakService service, long silenceMaxMs, Launcher launcher, Network network) {
        this.launcher = launcher;
        this.service = service;
        for (int id = 1; id <= SPARE; id++) {
            int port = network.newPort();
            LinkProxy proxy = network.proxyToBroker(id, port);
            List<String> command = List.of(
                    "broker",
                    "--set=advertised.port=" + proxy.port(),
                    "--set=lanes=2",
                    "--set=segment.bytes=" + (4 << 20),
                    "--set=leader.rebalance.interval.ms=10000",
                    "--set=broker.silence.max.ms=" + silenceMaxMs,
                    "--set=start.timeout.ms=" + Server.TIMEOUT.toMillis());
            int broker = id;
            factories.add(with -> {
                Server server =
                        with.broker(broker, dataDirectory(broker), service.configuredUri(broker), port, command);
                server.setProxies(List.of(proxy));
                return server;
            });
            if (id != SPARE) {
                addresses.add("127.0.0.1:" + proxy.port());
            }
        }
    }

    void start() {
        service.start();
        for (int id : IDS) {
            if (service.hasMoves()) {
                Path home = launcher.home(Launcher.brokerName(id));
                Directories.create(home);
                String line = Network.ownAddress(id).getHostAddress() + " localhost\n";
                LocalFiles.write(home.resolve("hosts"), line, "broker's hosts file", "check --directory");
            }
            start(id);
        }
        IDS.forEach(id -> broker(id).awaitReady(Server.TIMEOUT));
    }

    /** Starts a process with the URI that applies now. */
    void start(int id) {
        start(id, launcher);
    }

    /** Takes a launcher for the same directory, which may run another release. */
    void start(int id, Launcher with) {
        Server server = factories.get(id - 1).apply(with);
        server.start();
        brokers.put(id, server);
    }

    void restart(int id) {
        start(id);
        broker(id).awaitReady(Server.TIMEOUT);
    }

    /** Waits until the registration of a stopped broker is gone. Until then, a new directory cannot use its id. */
    void awaitDeregistered(int id) {
        Machine.await(
                "the session of broker " + id + " to expire",
                Server.TIMEOUT,
                () -> Ensemble.check(
                        service.uri(),
                        this::requireNoCrash,
                        client -> client.get(MetadataKeys.brokerId(id), ReadMode.LINEARIZABLE)
                                .thenApply(Optional::isEmpty)),
                () -> "");
    }

    Server broker(int id) {
        return Objects.requireNonNull(brokers.get(id));
    }

    SoakService service() {
        return service;
    }

    /** Returns the place for one backup, which is not on a broker's disk. */
    Path backupDirectory() {
        return launcher.home("backup");
    }

    Path dataDirectory(int id) {
        return launcher.home(Launcher.brokerName(id)).resolve("data");
    }

    String addresses() {
        return String.join(",", addresses);
    }

    Client connect() {
        return Client.connect(addresses());
    }

    ResourceUsage usage(int id) {
        return ResourceUsage.request(launcher.home(Launcher.brokerName(id)), Server.TIMEOUT);
    }

    List<String> loggedErrors(int id) {
        byte[] log = LocalFiles.read(launcher.log(Launcher.brokerName(id)), "broker's log", "check --directory");
        return new String(log, StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.contains(" ERROR "))
                .toList();
    }

    void requireNoCrash() {
        brokers.values().forEach(Server::requireNoCrash);
        service.requireNoCrash();
    }
}
