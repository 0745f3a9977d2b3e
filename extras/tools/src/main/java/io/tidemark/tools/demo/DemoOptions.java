package io.tidemark.tools.demo;

import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.system.Machine;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The options of {@link DemoCommand}. Immutable.
 *
 * @param coordination the scheme of a server to start, {@code local} for a single process, or a URI
 * @param security {@code CoordinationSecurity} settings for the user's service
 * @param recordSize the value size in bytes; 0 keeps whole lines
 */
record DemoOptions(
        int brokers,
        String coordination,
        Map<String, String> security,
        Path input,
        int records,
        int recordSize,
        KillMode kill,
        Optional<Path> keep,
        Optional<Path> json,
        boolean embedded,
        boolean secure,
        boolean swap,
        boolean restore) {
    /** Records that must be in flight at the kill. */
    static final int IN_FLIGHT_MIN = 1_000;

    /** Limited because the outcome of every record is kept in memory. */
    static final int RECORDS_MAX = 50_000_000;

    /** The largest value: a record with its overhead has to fit into a batch of the producer's default size. */
    static final int RECORD_SIZE_MAX = 60_000;

    private static final Set<String> OWN = Set.of("zk", "etcd", "postgresql", "local");
    private static final int BROKERS_MAX = 9;
    private static final int RECORDS_MIN_WITH_KILL = 4 * IN_FLIGHT_MIN;
    private static final int RECORD_SIZE_MIN = 32;

    /** Returns one message per invalid option. */
    List<String> problems() {
        List<String> problems = new ArrayList<>();
        if (brokers < 1 || brokers > BROKERS_MAX) {
            problems.add("--brokers must be between 1 and " + BROKERS_MAX + ": brokers=" + brokers);
        }
        if (kill == KillMode.FOLLOWER && brokers < 2) {
            problems.add("--kill follower needs two brokers or more: brokers=" + brokers);
        }
        // Each host has to send to every partition, or possibly no record takes the local path.
        int recordsMinWithoutKill = embedded ? brokers * DemoRun.PARTITIONS : 1;
        int recordsMin = kill == KillMode.NONE && !swap && !restore ? recordsMinWithoutKill : RECORDS_MIN_WITH_KILL;
        if (records < recordsMin || records > RECORDS_MAX) {
            problems.add("--records must be between " + recordsMin + " and " + RECORDS_MAX + ": records=" + records);
        }
        if (recordSize != 0 && (recordSize < RECORD_SIZE_MIN || recordSize > RECORD_SIZE_MAX)) {
            problems.add("--record-size must be between " + RECORD_SIZE_MIN + " and " + RECORD_SIZE_MAX
                    + ": recordSize=" + recordSize);
        }
        if (embedded && (coordination.equals("local") || coordination.startsWith("local:"))) {
            problems.add("--embedded runs separate processes, which cannot share a local store: coordination="
                    + coordination + "; use zk, etcd, postgresql or the URI of a server");
        }
        if (swap && Ensemble.Backend.named(coordination).isEmpty()) {
            problems.add(
                    "--swap starts its own servers: use --coordination zk, etcd or postgresql to choose the first");
        }
        if (restore
                && (swap
                        || Machine.isWindows()
                        || Ensemble.Backend.named(coordination).isEmpty())) {
            problems.add("--restore needs --coordination zk, etcd or postgresql, no --swap, and Linux or macOS");
        }
        if (!OWN.contains(coordination)) {
            checkUri(problems);
        } else if (!security.isEmpty()) {
            problems.add("credentials and TLS require an external service: specify it with --coordination URI");
        }
        return problems;
    }

    private void checkUri(List<String> problems) {
        if (coordination.indexOf(':') < 0) {
            problems.add("--coordination must be zk, etcd, postgresql, local, or a URI such as zk://HOST:PORT/PATH:"
                    + " coordination=" + coordination);
        } else if (coordination.indexOf('@') >= 0 || coordination.contains("password=")) {
            problems.add("--coordination must not contain a user name; use --credentials-file");
        }
        try {
            CoordinationSecurity.from(security);
        } catch (IllegalArgumentException unusable) {
            problems.add(unusable.getMessage());
        }
    }

    int replicationFactor() {
        return Math.min(brokers, 3);
    }

    int minIsr() {
        return Math.min(replicationFactor(), 2);
    }
}
