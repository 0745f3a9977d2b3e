package io.tidemark.integration;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.FreePorts;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.metadata.Release;
import io.tidemark.testing.NeedsEtcd;
import io.tidemark.testing.OptionalProgram;
import io.tidemark.testing.Sampled;
import io.tidemark.tools.Tidemark;
import io.tidemark.tools.system.ChildProcess;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the CLI archive, and the applications in {@code src/it/hosts} against real ZooKeeper and etcd servers. Some
 * also run on the JDK 25 or newer that {@code -Dtidemark.host.jdk=DIR} names.
 */
@Tag("slow")
@NeedsEtcd
final class PackagingIT {
    private static final String VERSION = System.getProperty("tidemark.version");
    private static final String JDK = System.getProperty("java.home");
    private static final Path HOSTS = Path.of("target/it/hosts").toAbsolutePath();
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final List<ChildProcess> SERVERS = new ArrayList<>();
    private static final Pattern WARNING = Pattern.compile("(?m)^(WARNING: |.* VM warning: ).*");

    private enum Jdk {
        BUILD,
        /** Warns about native code and {@code sun.misc.Unsafe}. */
        NEWER;

        /** Skips the test if the machine lacks this JDK. */
        String java() {
            String home = this == BUILD ? JDK : System.getProperty("tidemark.host.jdk");
            if (home == null) {
                home = Runtime.version().feature() >= 25 ? JDK : "JDK-25-or-newer";
            }
            return OptionalProgram.require(home + "/bin/java", "give a JDK's directory in -Dtidemark.host.jdk=DIR")
                    .toString();
        }
    }

    @TempDir
    static Path directory;

    private static Path cli;
    private static String zooKeeper;
    private static String etcd;

    @BeforeAll
    static void unpackCliAndStartServers() throws Exception {
        startEtcd();
        Path archive = Path.of("../../extras/tools/target/tidemark-" + VERSION + "-cli.tar.gz")
                .toAbsolutePath();
        Path home = Files.createDirectory(directory.resolve("with space"));
        run(List.of("tar", "-xzf", archive.toString(), "-C", home.toString(), "--strip-components=1"));
        cli = Files.createSymbolicLink(directory.resolve("tidemark"), home.resolve("bin/tidemark"));
        ChildProcess server = ChildProcess.start(new ChildProcess.Command(
                "zookeeper",
                Tidemark.class,
                List.of(),
                List.of("zookeeper", "--data", directory.resolve("zookeeper").toString()),
                directory.resolve("zookeeper.log")));
        SERVERS.add(server);
        zooKeeper = server.awaitLine("ready zookeeper=", TIMEOUT);
        var patient = CoordinationConfig.builder().operationTimeout(TIMEOUT).build();
        try (var client = Coordinations.open(URI.create("etcd://" + etcd + "/ready"), patient)) {
            client.list(Key.ROOT, ReadMode.LINEARIZABLE).toCompletableFuture().get();
        }
    }

    private static void startEtcd() {
        etcd = "127.0.0.1:" + FreePorts.next();
        String peer = "http://127.0.0.1:" + FreePorts.next();
        List<String> command = List.of(
                "etcd",
                "--data-dir=" + directory.resolve("etcd"),
                "--listen-client-urls=http://" + etcd,
                "--advertise-client-urls=http://" + etcd,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=default=" + peer);
        SERVERS.add(ChildProcess.start(new ChildProcess.Program("etcd", command, directory.resolve("etcd.log"))));
    }

    @AfterAll
    static void stopServers() {
        SERVERS.forEach(ChildProcess::kill);
        SERVERS.forEach(server -> assertTrue(server.awaitEnd(TIMEOUT), server::tail));
    }

    /** Boot 3 comes first, because it is the only host with Netty 4.1, and other tests start Boot 4. */
    static Stream<Arguments> springBootHosts() {
        return Stream.of(Jdk.values())
                .flatMap(jdk -> Stream.of(Arguments.of("boot3", "4.1.", jdk), Arguments.of("boot4", "4.2.", jdk)))
                .limit(Boolean.getBoolean("tidemark.long") ? Long.MAX_VALUE : 1);
    }

    @ParameterizedTest
    @MethodSource("springBootHosts")
    void shouldRunInASpringBootFatJar(String host, String netty, Jdk jdk) throws Exception {
        String output = runWithEachBackEnd(
                jdk,
                host + jdk,
                "-Xmx128m",
                "-Dtidemark.data-directory=" + directory.resolve(host + jdk),
                "-Dtidemark.backup.location=" + Files.createDirectories(directory.resolve("backup-" + host + jdk)),
                "-Dtidemark.backup.restore-if-empty=true",
                "-jar",
                HOSTS + "/spring-boot/" + host + "/target/host.jar");

        assertTrue(output.contains("host netty=" + netty), output);
        assertNativeEpoll("host", output);
        for (String line : List.of(
                "\"state\":\"RUNNING\"",
                "\"name\":\"tidemark.broker.running\"",
                "BrokerAvailability ACCEPTING_TRAFFIC",
                "Receipt[sold=3]",
                "\"state\":\"READY\"",
                "\"name\":\"tidemark.machine.lag\"",
                "the cluster starts empty",
                "\"name\":\"tidemark.backup.age.seconds\"",
                "listener received from @PostConstruct",
                "request during shutdown: offset=1",
                "sent from @PreDestroy: offset=2")) {
            assertTrue(output.contains(line), () -> line + " is missing:\n" + output);
        }
        assertFalse(output.contains("last point") || output.contains("BeanPostProcessorChecker"), output);
    }

    @Test
    @Tag("long")
    void shouldEndSpringBootOnSigtermWhileItWaitsForOtherHosts() {
        String ensemble = Stream.generate(() -> "127.0.0.1:" + FreePorts.range(3))
                .limit(3)
                .collect(Collectors.joining(",", "zk+embedded://", "/tidemark"));
        List<String> command = List.of(
                JDK + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-Dspring.main.web-application-type=none",
                "-Dlogging.pattern.console=%m%n",
                "-Dtidemark.data-directory=" + directory.resolve("alone"),
                "-Dtidemark.coordination=" + ensemble,
                "-jar",
                HOSTS + "/spring-boot/boot4/target/host.jar");
        ChildProcess host =
                ChildProcess.start(new ChildProcess.Program("alone", command, directory.resolve("alone.log")));
        SERVERS.add(host);
        host.awaitLine("the embedded ZooKeeper has no quorum", TIMEOUT);

        // The process is a wrapper shell, which would kill the JVM.
        ProcessHandle.of(host.pid())
                .orElseThrow()
                .children()
                .filter(child -> child.info().command().orElse("").endsWith("java"))
                .forEach(ProcessHandle::destroy);

        assertTrue(host.awaitEnd(TIMEOUT), host::tail);
    }

    /** The build of the hosts has run these tests. */
    @ParameterizedTest
    @EnumSource
    void shouldRunUnderSurefireWithoutOptions(Jdk jdk) throws Exception {
        String version = run(List.of(jdk.java(), "-version")).replaceFirst("(?s).*?version \"(\\d+).*", "$1");
        List<String> runs = Pattern.compile("(?s)T E S T S.*?Results:")
                .matcher(Files.readString(HOSTS.resolve("build.log")))
                .results()
                .map(MatchResult::group)
                .filter(output -> output.contains("ran on JDK " + version))
                .toList();

        assertFalse(runs.isEmpty(), "see " + HOSTS.resolve("build.log"));
        for (String output : runs) {
            assertTrue(output.contains("Tests run: 4, Failures: 0, Errors: 0, Skipped: 0"), output);
            assertNoWarning(output);
        }
    }

    /** The jar also relocates Agrona. */
    @ParameterizedTest
    @EnumSource
    @Sampled(first = 2)
    void shouldRunFromAMergedJarWithoutOptions(Jdk jdk) throws Exception {
        String output = run(java(jdk, "-jar", HOSTS + "/plain/target/merged.jar"));

        assertTrue(output.contains("passed 4"), output);
        assertNoWarning(output);
    }

    @ParameterizedTest
    @EnumSource
    @Sampled(first = 2)
    void shouldRunOnTheModulePathWithoutOptions(Jdk jdk) throws Exception {
        String path = HOSTS + "/plain/target/host.jar" + File.pathSeparator + HOSTS + "/plain/target/dependency";

        String output = run(java(jdk, "--module-path=" + path, "--module=example.plain/example.plain.Uses"));

        assertTrue(output.contains("passed 4"), output);
        assertNoWarning(output);
    }

    /** The backup uses packages that the log and the client export only to it. */
    @Test
    void shouldBackUpAndRestoreOnTheModulePath() throws Exception {
        String modules = "(tidemark-(backup|replication|log|coordination-api)"
                + "|agrona|commons-io|disruptor|jackson-core|slf4j-api).*";
        Path program = Files.writeString(directory.resolve("Restored.java"), """
                import io.tidemark.backup.*;
                import io.tidemark.broker.*;

                class Restored {
                    public static void main(String[] arguments) throws Exception {
                        var config = BrokerConfig.builder().brokerId(1).coordination("local:");
                        config.dataDirectory(java.nio.file.Path.of("backed-up"));
                        try (var broker = Broker.start(config.build())) {
                            var client = broker.client();
                            client.admin().createTopic("orders", 1, 1);
                            client.producer().send("orders", null, new byte[1]).get();
                            client.producer().send("orders", null, new byte[1]).get();
                            client.admin().deleteRecords("orders", 0, 1);
                            new java.io.File("backup").mkdir();
                            Backup.builder("backup").runOnce(client);
                            var problems = Backup.verify("backup", (done, total) -> {}).get(0).problems();
                            var result = Restore.builder("backup").topic("orders", "copy").plan(client).run();
                            System.out.println(Backup.class.getModule() + " " + problems + " " + result.records());
                        }
                    }
                }
                """);

        String output = run(java(
                Jdk.BUILD,
                "--module-path=" + partitionJars("plain", modules).get(true),
                "--add-modules=io.tidemark.backup",
                program.toString()));

        assertTrue(output.contains("module io.tidemark.backup [] 1"), output);
    }

    /** Maven divides the jars like this if the application's module does not require the optional ones. */
    @Test
    @Tag("long")
    void shouldLetTheModularStarterUseTheClassPath() throws Exception {
        Map<Boolean, String> paths = partitionJars("plain", "spring-boot-actuator.*|jackson-(databind|annotations).*");

        String output = run(java(
                Jdk.BUILD,
                "--module-path=" + HOSTS + "/plain/target/host.jar" + File.pathSeparator + paths.get(false),
                "--class-path=" + paths.get(true),
                "--module=example.plain/example.plain.Uses"));

        assertTrue(output.contains("passed 4"), output);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--class-path", "--module-path"})
    void shouldCompileWithoutTheJarOfTheInternalMark(String option) throws IOException {
        Map<Boolean, String> paths = partitionJars("plain", "annotations-.*");
        assertEquals("", paths.get(true));
        Path source = Files.writeString(directory.resolve("Marked.java"), """
                class Marked {
                    io.tidemark.log.Log log;
                    io.tidemark.wire.Role markedType;
                    io.tidemark.log.thread.Runner inMarkedPackage;
                }
                """);
        var output = new StringWriter();
        var writer = new PrintWriter(output);
        String modules = "--add-modules=" + (option.equals("--module-path") ? "tidemark.replication" : "java.base");

        ToolProvider.findFirst("javac")
                .orElseThrow()
                .run(writer, writer, "-Xlint:all", modules, option, paths.get(false), source.toString());

        assertEquals("", output.toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"replication", "extras/kafka"})
    void shouldMarkRelocatedAndGeneratedPackages(String module) throws IOException {
        try (ZipFile jar = jar(module, "")) {
            for (ZipEntry entry : Collections.list(jar.entries())) {
                if (entry.getName().matches(".*/(shaded|sbe|internal)/.*\\.class")) {
                    ZipEntry info = jar.getEntry(entry.getName().replaceFirst("[^/]+$", "package-info.class"));
                    assertNotNull(info, entry.getName());
                    String content = new String(jar.getInputStream(info).readAllBytes(), ISO_8859_1);
                    assertTrue(content.contains("ApiStatus$Internal"), info.getName());
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    @Sampled(first = 2)
    void shouldLetAnyClassBeTheFirstWithoutOptions(Jdk jdk) throws Exception {
        String classPath =
                System.getProperty("java.class.path") + File.pathSeparator + HOSTS + "/plain/target/dependency/*";
        List<String> command = java(jdk, "-cp", classPath, FirstUse.class.getName());
        List<String> jars = Stream.of(
                        "log-storage",
                        "coordination-api",
                        "coordination-zk",
                        "coordination-etcd",
                        "replication",
                        "extras/kafka",
                        "extras/coordination-postgres",
                        "extras/remote-s3",
                        "extras/backup",
                        "extras/jdbc",
                        "extras/junit",
                        "extras/statemachine",
                        "extras/spring-boot-starter")
                .map(module -> jarFile(module, "").toString())
                .toList();
        command.addAll(jars);

        String output = run(command);

        assertEquals(
                jars.size(),
                output.lines()
                        .filter(line -> line.matches("initialized [1-9].*"))
                        .count(),
                output);
    }

    @Test
    void shouldPackageTheStartersIdeMetadata() throws IOException {
        try (ZipFile jar = new ZipFile(
                "../../extras/spring-boot-starter/target/tidemark-spring-boot-starter-" + VERSION + ".jar")) {
            ZipEntry metadata = jar.getEntry("META-INF/spring-configuration-metadata.json");

            assertTrue(new String(jar.getInputStream(metadata).readAllBytes(), ISO_8859_1)
                    .contains("tidemark.data-directory"));
        }
    }

    @Test
    @Tag("long")
    void shouldRunBesideNetty42InAMergedJar() throws Exception {
        String output = runWithEachBackEnd(Jdk.BUILD, "netty", "-jar", HOSTS + "/netty42/target/host.jar");

        assertNativeEpoll("host", output);
    }

    /** The flag that releases up to 0.4 needed still works. */
    @Test
    @Tag("long")
    void shouldRunOnTheModulePathWithTheFlag() throws Exception {
        runModular(Jdk.BUILD, "--add-exports=java.base/jdk.internal.misc=org.agrona");
    }

    /** The JVM warns only about the first caller, and etcd is the last back end. */
    @Test
    @Tag("long")
    void shouldWarnOnlyAboutTheLibrariesOfGrpc() throws Exception {
        String output = runModular(Jdk.NEWER);

        assertNoWarning(output.substring(0, output.indexOf("consumed zk://")));
        output.lines()
                .filter(line -> line.contains(" has been called by "))
                .forEach(line -> assertTrue(line.matches(".* by (io\\.grpc|com\\.google)\\..*"), line));
    }

    /** Returns a path of the host's jars whose names match, and a path of the others. */
    private static Map<Boolean, String> partitionJars(String host, String names) throws IOException {
        try (Stream<Path> jars = Files.list(HOSTS.resolve(host + "/target/dependency"))) {
            return jars.collect(Collectors.partitioningBy(
                    jar -> jar.getFileName().toString().matches(names),
                    Collectors.mapping(Path::toString, Collectors.joining(File.pathSeparator))));
        }
    }

    /** Puts the back ends on the class path. */
    private static String runModular(Jdk jdk, String... options) throws Exception {
        String modules =
                "(tidemark-(replication|log|coordination-api)|agrona|commons-io|disruptor|jackson|slf4j|jspecify).*";
        Map<Boolean, String> paths = partitionJars("modular", modules);

        List<String> arguments = new ArrayList<>(List.of(options));
        Collections.addAll(
                arguments,
                "--module-path=" + HOSTS + "/modular/target/host.jar" + File.pathSeparator + paths.get(true),
                "--class-path=" + paths.get(false),
                "--module=example.modular/example.RoundTrip");
        return runWithEachBackEnd(jdk, "modular" + jdk, arguments.toArray(String[]::new));
    }

    @Test
    void shouldRunTheCliOutsideTheCheckout() throws Exception {
        String version = run(List.of(cli.toString(), "--version"));

        assertTrue(version.contains("tidemark " + Release.CURRENT + "\n"), version);
        assertTrue(version.contains("\ncommit "), version);
    }

    /** Recording the archive runs the demo. JDK 17 archives no classes of a jar that has a space in its path. */
    @Test
    @Tag("long")
    void shouldUseAClassArchiveAndIgnoreAStaleOneSilently() throws Exception {
        Path home = directory.resolve("archived");
        run(List.of("cp", "-R", cli.toRealPath().getParent().getParent().toString(), home.toString()));
        String launcher = home.resolve("bin/tidemark").toString();
        List<String> version = List.of(launcher, "--version");
        List<String> loads = List.of("env", "TIDEMARK_OPTS=-Xlog:class+load", launcher, "--version");
        String archived = "io.tidemark.tools.Tidemark source: shared objects file";
        String expected = run(version);

        run(List.of(launcher, "--archive-classes"));
        assertTrue(run(loads).contains(archived));
        assertEquals(expected, run(version));

        run(List.of("sh", "-c", "touch \"$0\"/lib/*.jar", home.toString()));
        assertFalse(run(loads).contains(archived));
        assertEquals(expected, run(version));
    }

    /** In this scenario a log fails, which is logged through both SLF4J and System.Logger. */
    @Test
    @Tag("long")
    void shouldKillAMutantQuietlyWithoutTestJars() throws Exception {
        String output = run(List.of(cli.toString(), "simulate", "--mutant", "force-tried-again"));

        assertEquals(
                2, output.lines().filter(line -> !line.startsWith("Picked up ")).count(), output);
        assertTrue(output.contains("mutants 1, killed 1"), output);
        try (Stream<Path> jars = Files.list(cli.toRealPath().resolveSibling("../lib"))) {
            assertEquals(
                    List.of(),
                    jars.filter(jar -> jar.getFileName().toString().matches("junit.*|.*-tests.jar"))
                            .toList());
        }
    }

    @Test
    void shouldKeepNettyNamesOutOfTheReplicationJar() throws IOException {
        try (ZipFile jar = jar("replication", "")) {
            List<String> clashes = jar.stream()
                    .map(ZipEntry::getName)
                    .filter(name -> name.matches("(io/netty|META-INF/(io.netty|native/libnetty|services/.)).*"))
                    .toList();

            assertEquals(List.of(), clashes);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "log-storage, io/tidemark/log/Log",
        "coordination-api, io/tidemark/coordination/Coordination",
        "coordination-zk, io/tidemark/coordination/zk/ZkCoordinationProvider",
        "coordination-etcd, io/tidemark/coordination/etcd/EtcdCoordinationProvider",
        "extras/coordination-postgres, io/tidemark/coordination/postgres/PostgresCoordination",
        "extras/statemachine, io/tidemark/statemachine/Replicated",
        "extras/backup, io/tidemark/backup/Backup",
        "extras/jdbc, io/tidemark/jdbc/Outbox",
        "replication, io/tidemark/broker/Broker"
    })
    void shouldPackageSourcesAndJavadoc(String module, String type) throws IOException {
        try (ZipFile sources = jar(module, "-sources");
                ZipFile javadoc = jar(module, "-javadoc")) {
            assertNotNull(sources.getEntry(type + ".java"));
            assertTrue(javadoc.stream().anyMatch(entry -> entry.getName().endsWith(type + ".html")));
            String internal = ".*/((internal|core|fake|memory|replica|thread)/.*|wire/Role.html|log/Eviction.html)";
            assertTrue(javadoc.stream().noneMatch(entry -> entry.getName().matches(internal)));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "log-storage, io/tidemark/log/io/fake/FaultyFileSystem.class",
        "coordination-api, io/tidemark/coordination/fixture/Ports.class",
        "replication, io/tidemark/security/internal/DevelopmentCa.class"
    })
    void shouldKeepFixturesOutOfTheLibraryJar(String module, String fixture) throws IOException {
        Pattern testSupport =
                Pattern.compile("io/tidemark/(log/io/fake|(coordination/)?fixture/)|DevelopmentCa|org/bouncycastle");
        try (ZipFile library = jar(module, "");
                ZipFile fixtures = jar(module, "-fixtures")) {
            assertNotNull(fixtures.getEntry(fixture));
            for (ZipEntry entry : Collections.list(library.entries())) {
                // Netty has optional support for Bouncy Castle.
                if (entry.getName().matches("(?!io/tidemark/shaded/).*\\.class")) {
                    // A class file holds its own name and the names of the classes that it uses.
                    String content = new String(library.getInputStream(entry).readAllBytes(), ISO_8859_1);
                    assertFalse(testSupport.matcher(content).find(), entry.getName());
                    assertNull(fixtures.getEntry(entry.getName()), entry.getName());
                }
            }
        }
    }

    @Test
    void shouldRelocateKafkaAndKeepItsNotice() throws IOException {
        Path lib = cli.toRealPath().resolveSibling("../lib");
        try (ZipFile jar = new ZipFile(
                        lib.resolve("tidemark-kafka-" + VERSION + ".jar").toFile());
                Stream<Path> jars = Files.list(lib)) {
            assertEquals(
                    List.of("LICENSE", "NOTICE", "module-info.class"),
                    jar.stream()
                            .map(ZipEntry::getName)
                            .filter(name -> !name.matches(".*/|io/tidemark/.*|META-INF/.*"))
                            .sorted()
                            .toList());
            assertTrue(jars.noneMatch(other -> other.getFileName().toString().startsWith("kafka-clients")));
        }
    }

    /** Opening a store sends no request. */
    @Test
    @Tag("long")
    void shouldOpenAnS3LocationWithTheJarsOfTheCli() throws Exception {
        Path lib = cli.toRealPath().resolveSibling("../lib");
        Path program = Files.writeString(directory.resolve("Open.java"), """
                import io.tidemark.log.io.ObjectStore;

                class Open {
                    public static void main(String[] arguments) {
                        for (var provider : java.util.ServiceLoader.load(ObjectStore.Provider.class)) {
                            System.out.println("opened " + provider.open(java.net.URI.create(arguments[0])).location());
                        }
                    }
                }
                """);
        String location = "s3://bucket/a?endpoint=http://127.0.0.1:" + FreePorts.next() + "&region=local";

        String output = run(List.of(
                JDK + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-Daws.disableEc2Metadata=true",
                "-Daws.configFile=absent",
                "-Daws.sharedCredentialsFile=absent",
                "-cp",
                lib + "/*",
                program.toString(),
                location));

        assertTrue(output.contains("opened " + location), output);
        try (Stream<Path> jars = Files.list(lib)) {
            assertEquals(
                    List.of(),
                    jars.map(jar -> jar.getFileName().toString())
                            .filter(name -> name.matches("(netty-nio|apache|url-connection|aws-crt)-client-.*"))
                            .toList());
        }
    }

    private static ZipFile jar(String module, String suffix) throws IOException {
        return new ZipFile(jarFile(module, suffix).toFile());
    }

    private static Path jarFile(String module, String suffix) {
        String name = "tidemark-" + Path.of(module).getFileName() + "-" + VERSION + suffix + ".jar";
        return Path.of("../..", module, "target", name).toAbsolutePath();
    }

    /** The options that this adds only make the run shorter, and keep its files in the test's directory. */
    private static List<String> java(Jdk jdk, String... arguments) {
        List<String> command =
                new ArrayList<>(List.of(jdk.java(), "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + directory));
        command.addAll(List.of(arguments));
        return command;
    }

    private static void assertNoWarning(String output) {
        assertFalse(WARNING.matcher(output).find(), output);
    }

    private static String runWithEachBackEnd(Jdk jdk, String cluster, String... arguments) throws Exception {
        List<String> uris = List.of("local:", "zk://" + zooKeeper + "/" + cluster, "etcd://" + etcd + "/" + cluster);
        List<String> command = java(jdk, arguments);
        command.addAll(uris);
        String output = run(command);
        uris.forEach(uri -> assertTrue(output.contains("consumed " + uri), output));
        if (jdk == Jdk.BUILD && Runtime.version().feature() < 24) {
            assertNativeEpoll("tidemark", output);
        }
        return output;
    }

    private static void assertNativeEpoll(String owner, String output) {
        boolean supported =
                "Linux".equals(System.getProperty("os.name")) && "amd64".equals(System.getProperty("os.arch"));
        assertEquals(supported, output.contains(owner + " epoll=true"), output);
    }

    /** Returns the command's output, and fails unless it succeeds. */
    private static String run(List<String> command) throws Exception {
        Path log = Files.createTempFile(directory, "output", ".log");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().keySet().removeAll(List.of("JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS"));
        builder.environment().put("JAVA_HOME", JDK);
        builder.environment().put("TIDEMARK_OPTS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC");
        Process process = builder.start();
        try {
            boolean ended = process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            String output = Files.readString(log);
            assertTrue(ended, () -> command + " timed out:\n" + output);
            assertEquals(0, process.exitValue(), () -> command + " failed:\n" + output);
            return output;
        } finally {
            process.destroyForcibly();
        }
    }
}
