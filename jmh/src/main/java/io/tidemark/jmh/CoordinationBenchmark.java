package io.tidemark.jmh;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.LeaderElection;
import io.tidemark.coordination.Leadership;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.Version;
import io.tidemark.coordination.WatchListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Threads;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures conditional writes, transactions, watch notifications and leader changes on each coordination back end.
 *
 * <p>The in-memory store should cost a thread handoff (tens of microseconds). Durable stores cost one fsync (0.1 to 3
 * ms) per sequential write; concurrent writes share one. A notification adds a handoff. A leader change takes three
 * steps: delete the key, notify the successor, and write the new key and term. Detecting a crashed leader by session
 * expiry is not measured.
 *
 * <p>Uses one server on this machine, one blocking client thread and 100-byte values. ZooKeeper runs in the benchmark's
 * JVM, etcd and PostgreSQL in child processes. The parameter {@code backEnd} also takes the URI of a running service,
 * with semicolons between the hosts. The benchmark writes only below a new key there, and deletes its keys at the end.
 */
@BenchmarkMode(Mode.SampleTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 2, time = 3)
@Measurement(iterations = 5, time = 3)
@Fork(3)
@Threads(1)
@State(Scope.Benchmark)
public class CoordinationBenchmark {
    private static final int IN_FLIGHT = 64;
    private static final byte[] VALUE = new byte[100];
    private static final Duration TTL = Duration.ofSeconds(10);

    @Param({"local", "local-durable", "zk", "etcd", "postgresql"})
    public String backEnd = "";

    private final Key top = Key.of("/tidemark-benchmark-" + UUID.randomUUID());
    private BenchedService service;
    private Coordination client;
    private Coordination watcher;
    private final List<Key> keys = new ArrayList<>();
    private final List<Version> versions = new ArrayList<>();
    private final Seen seen = new Seen();
    private Candidate leader;
    private Candidate next;

    public CoordinationBenchmark() {}

    /** Tracks the highest revision that a watch has delivered. */
    private static final class Seen implements WatchListener {
        private volatile long revision;

        @Override
        public void onSnapshot(Listing state) {
            state.entries().forEach(entry -> raise(entry.version().modRevision()));
        }

        @Override
        public void onChanges(List<Change> changes, long atRevision) {
            changes.forEach(change -> raise(change.revision()));
        }

        private synchronized void raise(long value) {
            revision = Math.max(revision, value);
        }
    }

    /** An election candidate with its own session. */
    private static final class Candidate {
        private final LeaderElection election;
        private final Session session;
        private CompletionStage<Leadership> campaign;

        Candidate(Coordination client, Key top) {
            election = LeaderElection.byName(client, top.child("leader"), top.child("leader_epoch"));
            session = join(client.openSession(TTL));
            campaign = startCampaign();
        }

        CompletionStage<Leadership> startCampaign() {
            campaign = election.campaign(session, VALUE);
            return campaign;
        }
    }

    private static <T> T join(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    @Setup(Level.Trial)
    public void start() {
        service = BenchedService.start(backEnd);
        client = service.open("bench");
        watcher = service.open("watcher");
        for (int i = 0; i < IN_FLIGHT; i++) {
            keys.add(top.child("keys/" + i));
            versions.add(committed(Txn.builder().create(keys.get(i), VALUE)).get(0));
        }
        watcher.watch(top.child("keys"), seen).ready().toCompletableFuture().join();
        leader = new Candidate(client, top);
        join(leader.campaign);
        next = new Candidate(watcher, top);
    }

    @TearDown(Level.Trial)
    public void stop() {
        watcher.close();
        client.close();
        try (Coordination cleaner = service.open("cleaner")) {
            for (Key dir : List.of(top.child("keys"), top)) {
                for (Entry entry :
                        join(cleaner.list(dir, ReadMode.LINEARIZABLE)).entries()) {
                    join(cleaner.commit(
                            Txn.builder().delete(entry.key(), entry.version()).build()));
                }
            }
        }
        service.close();
    }

    private List<Version> committed(Txn.Builder builder) {
        if (join(client.commit(builder.build())) instanceof TxnResult.Committed done) {
            return done.versions();
        }
        throw new IllegalStateException("a write was rejected although there is no other writer");
    }

    private Version update(int index) {
        Version version = committed(Txn.builder().update(keys.get(index), VALUE, versions.get(index)))
                .get(0);
        versions.set(index, version);
        return version;
    }

    /** Measures sequential writes. */
    @Benchmark
    public Version conditionalWrite() {
        return update(0);
    }

    /** Measures concurrent writes; the score is per write. */
    @Benchmark
    @BenchmarkMode(Mode.Throughput)
    @OutputTimeUnit(TimeUnit.SECONDS)
    @OperationsPerInvocation(IN_FLIGHT)
    public Version conditionalWritesInFlight() {
        List<CompletionStage<TxnResult>> inFlight = new ArrayList<>();
        for (int i = 0; i < IN_FLIGHT; i++) {
            inFlight.add(client.commit(
                    Txn.builder().update(keys.get(i), VALUE, versions.get(i)).build()));
        }
        for (int i = 0; i < IN_FLIGHT; i++) {
            if (join(inFlight.get(i)) instanceof TxnResult.Committed done) {
                versions.set(i, done.versions().get(0));
            }
        }
        return versions.get(0);
    }

    /** Two updates under one check. */
    @Benchmark
    public List<Version> transaction() {
        List<Version> written = committed(Txn.builder()
                .check(keys.get(2), versions.get(2))
                .update(keys.get(0), VALUE, versions.get(0))
                .update(keys.get(1), VALUE, versions.get(1)));
        versions.set(0, written.get(1));
        versions.set(1, written.get(2));
        return written;
    }

    /** Measures the time from a write until another client is notified. */
    @Benchmark
    public long watchNotification() {
        long revision = update(0).modRevision();
        while (seen.revision < revision) {
            Thread.onSpinWait();
        }
        return revision;
    }

    /** Measures the time from a leader's resignation until a waiting candidate is elected. */
    @Benchmark
    public long electionFailOver() {
        Leadership old = join(leader.campaign);
        old.resign();
        long term = join(next.campaign).term();
        leader.startCampaign();
        Candidate resigned = leader;
        leader = next;
        next = resigned;
        return term;
    }
}
