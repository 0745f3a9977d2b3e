package io.tidemark.tools.demo;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Coordinations;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.cluster.Server;
import io.tidemark.tools.system.ChildProcess;
import io.tidemark.tools.system.CommandFailure;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Brokers in child processes, which are killed with SIGKILL. */
final class ProcessCluster implements Cluster {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration DESTROY_TIMEOUT = Duration.ofSeconds(5);

    private final Launcher launcher;
    private final ProgressPrinter printer;
    private final CoordinationService service;
    private final List<String> subcommand;
    private final Map<Integer, Integer> ports;
    private final Map<Integer, Server> servers = new ConcurrentSkipListMap<>();
    private String uri = "";

    /**
     * Creates a cluster without starting it.
     *
     * @param ports the port of each broker, by id
     * @param service the coordination service; its keys are deleted when the cluster is closed
     * @param subcommand {@code broker} or a command that extends it, with any additional options
     */
    ProcessCluster(
            Launcher launcher,
            Map<Integer, Integer> ports,
            CoordinationService service,
            ProgressPrinter printer,
            List<String> subcommand) {
        this.launcher = launcher;
        this.service = service;
        this.printer = printer;
        this.subcommand = List.copyOf(subcommand);
        this.ports = ports;
    }

    @Override
    public void start(IntFunction<Map<String, String>> security) {
        uri = service.start(launcher);
        ports.forEach((broker, port) -> {
            List<String> command = new ArrayList<>(subcommand);
            // These settings contain file names, not secrets.
            service.security().forEach((name, value) -> command.add("--set=coordination." + name + "=" + value));
            security.apply(broker).forEach((name, value) -> command.add("--set=" + name + "=" + value));
            Server server = launcher.broker(broker, dataDirectory(broker), uri, port, command);
            server.start();
            servers.put(broker, server);
        });
        servers.values().forEach(server -> server.awaitReady(START_TIMEOUT));
        printer.step(
                "started", "%s on %s", Story.count(ports.size(), "broker process", "broker processes"), addresses());
    }

    private Server server(int broker) {
        return Objects.requireNonNull(servers.get(broker));
    }

    private ChildProcess child(int broker) {
        return server(broker).process();
    }

    private Stream<ChildProcess> children() {
        return servers.values().stream().map(Server::process);
    }

    @Override
    public List<Integer> brokers() {
        return List.copyOf(ports.keySet());
    }

    @Override
    public String addresses() {
        return ports.values().stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
    }

    @Override
    public Coordination openCoordination() {
        CoordinationSecurity security = CoordinationSecurity.from(service.security());
        return Coordinations.open(
                URI.create(uri), security.applyTo(CoordinationConfig.builder()).build());
    }

    @Override
    public void kill(int broker) {
        child(broker).kill();
    }

    @Override
    public boolean isAlive(int broker) {
        return child(broker).isAlive();
    }

    @Override
    public void restart(int broker) {
        if (!child(broker).awaitEnd(DESTROY_TIMEOUT)) {
            throw new CommandFailure("broker " + broker + " did not exit after SIGKILL: pid="
                    + child(broker).pid());
        }
        server(broker).start();
        server(broker).awaitReady(START_TIMEOUT);
    }

    @Override
    public Path dataDirectory(int broker) {
        return launcher.home(Launcher.brokerName(broker));
    }

    @Override
    public String diagnostics() {
        return children()
                .filter(child -> !child.isAlive())
                .map(ChildProcess::tail)
                .collect(Collectors.joining(System.lineSeparator()));
    }

    @Override
    public void closeBrokers() {
        children().forEach(ChildProcess::terminate);
        servers.keySet().forEach(broker -> {
            ChildProcess child = child(broker);
            if (!child.awaitEnd(CLOSE_TIMEOUT)) {
                throw new CommandFailure("broker " + broker + " did not close within " + CLOSE_TIMEOUT.toSeconds()
                        + "s after SIGTERM; " + child.tail());
            }
            child.awaitLine("closed broker=" + broker, Duration.ZERO);
        });
    }

    @Override
    public void destroy() {
        launcher.close();
    }

    @Override
    public void close() {
        children().forEach(ChildProcess::kill);
        children().forEach(child -> child.awaitEnd(DESTROY_TIMEOUT));
        service.deleteKeys();
        destroy();
    }
}
