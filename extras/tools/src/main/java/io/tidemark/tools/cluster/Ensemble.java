package io.tidemark.tools.cluster;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.tools.system.Directories;
import io.tidemark.tools.system.LocalFiles;
import io.tidemark.tools.system.Machine;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A coordination service on the loopback interface. Its members have ids from 1 and keep their ports. */
public final class Ensemble {
    private static final CoordinationConfig QUERY_CONFIG = CoordinationConfig.builder()
            .operationTimeout(Duration.ofSeconds(30))
            .build();

    private final Backend backend;
    private final Launcher launcher;
    private final List<Member> members = new ArrayList<>();
    private final List<Server> servers;

    /** The coordination services, named as their URI schemes. */
    public enum Backend {
        ZK("ZooKeeper"),
        ETCD("etcd"),
        /** Has only one member. */
        POSTGRESQL("PostgreSQL");

        private final String title;

        Backend(String title) {
            this.title = title;
        }

        /** Returns the service with this scheme. */
        public static Optional<Backend> named(String scheme) {
            return Stream.of(values())
                    .filter(each -> each.scheme().equals(scheme))
                    .findFirst();
        }

        String scheme() {
            return name().toLowerCase(Locale.ROOT);
        }

        public String title() {
            return title;
        }
    }

    private record Member(int id, String name, int clientPort, int peerPort, int electionPort) {
        String peerUrl() {
            return "http://127.0.0.1:" + peerPort;
        }
    }

    /** Creates the members without starting them. {@code flags} are appended to the command of each. */
    public Ensemble(Backend backend, Launcher launcher, int size, String... flags) {
        this.backend = backend;
        this.launcher = launcher;
        String program = backend.title().toLowerCase(Locale.ROOT);
        for (int id = 1; id <= size; id++) {
            String name = size == 1 ? program : program + "-" + id;
            members.add(new Member(id, name, Ports.findFree(), Ports.findFree(), Ports.findFree()));
        }
        servers = members.stream()
                .map(member -> switch (backend) {
                    case ZK -> zooKeeper(member, flags);
                    case ETCD -> etcd(member, flags);
                    case POSTGRESQL -> launcher.postgres(member.name(), member.clientPort());
                })
                .toList();
    }

    private Server zooKeeper(Member member, String... flags) {
        Path home = launcher.home(member.name());
        List<String> command =
                new ArrayList<>(List.of("zookeeper", "--data=" + home, "--set=clientPort=" + member.clientPort()));
        if (members.size() > 1) {
            Directories.create(home);
            LocalFiles.write(home.resolve("myid"), Integer.toString(member.id()), "member id", "check --directory");
            command.addAll(List.of("--set=dataDir=" + home, "--set=initLimit=10", "--set=syncLimit=5"));
            for (Member peer : members) {
                command.add("--set=server." + peer.id() + "=127.0.0.1:" + peer.peerPort() + ":" + peer.electionPort());
            }
        }
        command.addAll(List.of(flags));
        return launcher.jvm(member.name(), command, ZooKeeperCommand.READY);
    }

    private Server etcd(Member member, String... flags) {
        String clientUrl = "http://127.0.0.1:" + member.clientPort();
        String peers =
                members.stream().map(peer -> peer.name() + "=" + peer.peerUrl()).collect(Collectors.joining(","));
        List<String> command = new ArrayList<>(List.of(
                "--name=" + member.name(),
                "--data-dir=" + launcher.home(member.name()),
                "--listen-client-urls=" + clientUrl,
                "--advertise-client-urls=" + clientUrl,
                "--listen-peer-urls=" + member.peerUrl(),
                "--initial-advertise-peer-urls=" + member.peerUrl(),
                "--initial-cluster=" + peers));
        command.addAll(List.of(flags));
        return launcher.etcd(member.name(), command);
    }

    /** Starts all members and waits until they serve requests. */
    public Ensemble start() {
        servers.forEach(Server::start);
        members.forEach(member -> awaitServing(member.id()));
        return this;
    }

    /** Stops the service, copies its files, and starts it again. */
    public void backUp() {
        copyWhileStopped("", "-backup");
    }

    /** Restarts the service with the files that {@link #backUp} has copied. */
    public void restore() {
        copyWhileStopped("-backup", "");
    }

    private void copyWhileStopped(String fromSuffix, String toSuffix) {
        for (Member member : members) {
            if (backend == Backend.POSTGRESQL) {
                new LocalPostgres(launcher.home(member.name()), member.clientPort()).stop(/* isCrash= */ false);
            } else {
                member(member.id()).kill();
            }
            Path target = launcher.home(member.name() + toSuffix);
            Directories.delete(target);
            Directories.copySparse(launcher.home(member.name() + fromSuffix), target);
        }
        start();
    }

    public int size() {
        return members.size();
    }

    public Server member(int id) {
        return servers.get(id - 1);
    }

    public String name(int id) {
        return members.get(id - 1).name();
    }

    public int port(int id) {
        return members.get(id - 1).clientPort();
    }

    /** Returns the URI of the path {@code /tidemark} on all members. */
    public String uri() {
        return uri(members.stream().map(Member::clientPort));
    }

    /** Returns the URI of the path {@code /tidemark} at other ports, such as those of proxies. */
    public String uri(Stream<Integer> ports) {
        if (backend == Backend.POSTGRESQL) {
            return LocalPostgres.uri("tidemark", ports);
        }
        return ports.map(port -> "127.0.0.1:" + port)
                .collect(Collectors.joining(",", backend.scheme() + "://", "/tidemark"));
    }

    /** Waits until the member serves a linearizable read, which shows that it is part of a quorum. */
    public void awaitServing(int id) {
        if (backend == Backend.ZK) {
            member(id).awaitReady(Server.TIMEOUT);
        }
        Machine.await(
                name(id) + " to serve requests",
                Server.TIMEOUT,
                () -> check(
                        uri(Stream.of(port(id))),
                        this::requireNoCrash,
                        client -> client.list(Key.ROOT, ReadMode.LINEARIZABLE).thenApply(listing -> true)),
                member(id).process()::tail);
    }

    /** Runs a query. If it fails or yields false, returns false after a pause. {@code watch} may end the wait. */
    public static boolean check(String uri, Runnable watch, Function<Coordination, CompletionStage<Boolean>> query) {
        try (Coordination client = Coordinations.open(URI.create(uri), QUERY_CONFIG)) {
            CompletableFuture<Boolean> reply =
                    query.apply(client).exceptionally(failure -> false).toCompletableFuture();
            Machine.await(
                    "a reply from " + uri,
                    Server.TIMEOUT,
                    () -> {
                        watch.run();
                        return reply.isDone();
                    },
                    () -> "");
            if (reply.join()) {
                return true;
            }
        }
        Machine.delay(Duration.ofMillis(500));
        return false;
    }

    public void requireNoCrash() {
        servers.forEach(Server::requireNoCrash);
    }
}
