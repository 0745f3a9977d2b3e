package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.TestIdentity;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.TlsStore;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.security.Security;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** An ensemble in a JVM of its own. It prints its findings, and {@code done} at the end. */
final class MemberMain {
    private static final CoordinationSecurity PLAIN = CoordinationSecurity.none();

    private MemberMain() {}

    public static void main(String[] args) throws Exception {
        Path root = Path.of(args[1]);
        switch (args[0]) {
            case "state" -> compareJvmState(root);
            case "write" -> writeAndHalt(root, args);
            default -> throw new IllegalArgumentException(args[0]);
        }
    }

    static void create(Coordination client, int number, int bytes) {
        byte[] value = new byte[bytes];
        Arrays.fill(value, (byte) 'v');
        Txn create = Txn.builder().create(Key.of("/" + number), value).build();
        if (!(Await.value(client.commit(create)) instanceof TxnResult.Committed)) {
            throw new AssertionError("not created: " + number);
        }
    }

    /** Arguments: the ports, the number of keys that must exist, the number to reach, and their size. */
    private static void writeAndHalt(Path root, String[] args) {
        List<Integer> ports =
                Stream.of(args[2].split(",")).map(Integer::valueOf).toList();
        TestEnsemble ensemble = new TestEnsemble(root, ports, PLAIN);
        List.of(1, 2, 3).forEach(ensemble::start);
        ensemble.awaitJoined();
        Coordination client = ensemble.connect(PLAIN);
        for (int number = 0; number < Integer.parseInt(args[4]); number++) {
            if (number >= Integer.parseInt(args[3])) {
                create(client, number, Integer.parseInt(args[5]));
            } else if (Await.value(client.get(Key.of("/" + number), ReadMode.LINEARIZABLE))
                    .isEmpty()) {
                System.out.println("lost " + number);
            }
        }
        System.out.println("done");
        Runtime.getRuntime().halt(0);
    }

    private static void compareJvmState(Path root) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> System.out.println("uncaught " + thrown));
        TestIdentity identity = TestIdentity.create(root, "host", "ip:127.0.0.1");
        TlsConfig tls =
                TlsConfig.ofTrust(TlsStore.of(identity.certificatePem())).withKey(TlsStore.of(identity.bothPem()));
        // The JDK changes its own state when these are first used.
        var unused = jvmState();
        Set<String> before = jvmState();
        for (CoordinationSecurity security : List.of(PLAIN, PLAIN.with(tls))) {
            Path directory = root.resolve("tls-" + security.tls().isPresent());
            try (TestEnsemble ensemble = new TestEnsemble(directory, 3, security)) {
                List.of(1, 2, 3).forEach(ensemble::start);
                ensemble.awaitJoined();
                try (Coordination client = ensemble.connect(security)) {
                    create(client, 0, 1);
                    printDifferences(before, "(mbean org.apache.ZooKeeperService|thread ).*");
                }
            }
            printDifferences(before, "nothing");
        }
        System.out.println("done");
    }

    private static void printDifferences(Set<String> before, String allowed) throws ReflectiveOperationException {
        Set<String> now = jvmState();
        now.stream()
                .filter(item -> !before.contains(item) && !item.matches(allowed))
                .forEach(item -> System.out.println("changed: added " + item));
        before.stream()
                .filter(item -> !now.contains(item))
                .forEach(item -> System.out.println("changed: lost " + item));
    }

    private static Set<String> jvmState() throws ReflectiveOperationException {
        Set<String> state = new TreeSet<>();
        state.add("handler " + Thread.getDefaultUncaughtExceptionHandler());
        state.add("streams " + List.of(System.in, System.out, System.err));
        state.add("providers " + Arrays.toString(Security.getProviders()));
        state.add("zone " + java.time.ZoneId.systemDefault() + java.util.Locale.getDefault());
        state.add("context loader " + Thread.currentThread().getContextClassLoader());
        System.getProperties().forEach((name, value) -> state.add("property " + name + "=" + value));
        for (String name : List.of("ocsp.enable", "networkaddress.cache.ttl", "jdk.tls.disabledAlgorithms")) {
            state.add("security " + name + "=" + Security.getProperty(name));
        }
        ManagementFactory.getPlatformMBeanServer().queryNames(null, null).forEach(name -> state.add("mbean " + name));
        var hooks = Class.forName("java.lang.ApplicationShutdownHooks").getDeclaredField("hooks");
        hooks.setAccessible(true);
        ((Map<?, ?>) hooks.get(null)).keySet().forEach(hook -> state.add("hook " + hook));
        Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !thread.isDaemon())
                .forEach(thread -> state.add("thread that keeps the JVM alive " + thread.getName()));
        return state;
    }
}
