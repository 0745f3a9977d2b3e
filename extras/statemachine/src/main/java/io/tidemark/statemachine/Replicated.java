package io.tidemark.statemachine;

import io.tidemark.broker.Broker;
import io.tidemark.client.BackPressureException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.NewTopic;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.ValueCodec;
import io.tidemark.metrics.Metric;
import io.tidemark.statemachine.core.Records;
import io.tidemark.wire.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One host of a replicated {@link StateMachine}. All hosts with the same name apply the same commands in the same
 * order. Thread-safe.
 *
 * <pre>{@code
 * try (var node = Replicated.builder("counter", broker).start(counter, Codec.utf8(), Codec.utf8())) {
 *     String result = node.submit("add 5").join();
 *     long value = node.read(counter::value).join();
 * }
 * }</pre>
 *
 * <p>Futures complete on the host's threads, so a stage that blocks delays this host's commands and reads. A stage may
 * submit and read, but waiting there for such a future throws {@link IllegalStateException}. After {@link #close()},
 * futures fail with {@link ClientClosedException}, and after a failure of the host with {@link HostStoppedException}.
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public final class Replicated<C, R> implements AutoCloseable {
    private final Host<C, R> host;

    private Replicated(Host<C, R> host) {
        this.host = host;
    }

    /**
     * Returns a builder for a host that uses an embedded client of a broker. Close the host before the broker.
     *
     * @param name names the state, and its topics {@code NAME.commands} and {@code NAME.snapshots}
     */
    public static Builder builder(String name, Broker broker) {
        return new Builder(name, Objects.requireNonNull(broker, "broker"), null);
    }

    /** Like {@link #builder(String, Broker)}, for a host that uses a client and leaves it open. */
    public static Builder builder(String name, Client client) {
        return new Builder(name, null, Objects.requireNonNull(client, "client"));
    }

    /**
     * Submits a command, which is applied at most once, whatever is retried or fails over. Commands of one host apply
     * in the order of the calls. Blocks while 16,384 commands or 8 MiB are pending, or more than the host applies in
     * about a second. A stored command does not time out while the host applies the commands before it.
     *
     * <p>That second is a fifth of {@code timeout} or {@code leaderTimeout}, whichever is shorter, but at least 250 ms.
     * Until the host has measured its rate, it allows 32 commands. This limit applies only while the host is applying
     * commands, so an outage of the brokers does not trigger it. It does not apply in a callback.
     *
     * @return the result, once this host has applied the command. After a failure, {@link
     *     TidemarkException#outcomeUnknown()} says whether the command may have been applied, or still may be. Fails
     *     with {@link BackPressureException} if the call blocked for the timeout, or would block in a callback
     * @throws IllegalArgumentException if the codec cannot encode and decode the command, or it exceeds 4 MiB
     */
    public CompletableFuture<R> submit(C command) {
        return host.submit(null, Records.NO_TERM, command);
    }

    /**
     * Like {@link #submit(Object)}, but repeatable: on any host, the same id and command return the first result. Hosts
     * retain the last 100,000 ids and 8 MiB of their results. Beyond that, the future fails with the reason {@code
     * DUPLICATE_SEQUENCE}, and for a command with other bytes with {@code INVALID_REQUEST}. Neither is applied again.
     *
     * <p>For both failures, {@link TidemarkException#outcomeUnknown()} is true.
     */
    public CompletableFuture<R> submit(RequestId id, C command) {
        return host.submit(Objects.requireNonNull(id, "id"), Records.NO_TERM, command);
    }

    /**
     * Returns an id for one command. Blocks only until the host is {@link #ready()}.
     *
     * @throws TidemarkException if the host is not ready within the timeout
     */
    public RequestId newRequestId() {
        host.checkNotInMachine();
        try {
            if (!host.context.ready) {
                host.ready.get(host.context.settings.timeout().toNanos(), TimeUnit.NANOSECONDS);
            }
        } catch (ExecutionException | InterruptedException | TimeoutException e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            host.checkRunning();
            throw new TidemarkException(
                    ErrorCode.REQUEST_TIMED_OUT, "the host is not ready: " + host.context.describe(), e);
        }
        return new RequestId(host.context.nextOffset(), UUID.randomUUID());
    }

    /**
     * Runs a query on this host's state, once that includes every command that had completed on any host before this
     * call. The query runs between commands. It must not change the state, or return a part that commands change.
     *
     * @return what the query returns or throws. Fails with {@link BackPressureException} if 16,384 reads are pending
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(Supplier<T> query) {
        host.checkNotInMachine();
        host.endIfFailed();
        return host.reads.add(Objects.requireNonNull(query, "query"));
    }

    /**
     * Like {@link #read}, but asks no broker, so the state may be stale. It also works while the brokers are down, once
     * the host has been {@link #ready()}. In the query, {@link #appliedOffset()} is the offset of the state.
     */
    public <T extends @Nullable Object> CompletableFuture<T> readLocal(Supplier<T> query) {
        return readAtLeast(-1, query);
    }

    /**
     * Like {@link #readLocal}, once this host has applied an offset. A caller sees its own commands on any host if it
     * passes the {@link #appliedOffset()} of the host on which they have completed.
     */
    public <T extends @Nullable Object> CompletableFuture<T> readAtLeast(long offset, Supplier<T> query) {
        host.checkNotInMachine();
        host.endIfFailed();
        return host.reads.addLocal(Math.min(offset, Long.MAX_VALUE - 2) + 1, Objects.requireNonNull(query, "query"));
    }

    /**
     * Makes a version of the application's logic take effect, at the same offset on every host. Call it once all hosts
     * run code that has the version, because the others stop there. Has no effect if that or a later one is in effect.
     *
     * @return completes and fails like a command
     * @throws IllegalArgumentException if this host's {@link StateMachine#logicVersion()} is lower
     */
    public CompletableFuture<Void> upgrade(int version) {
        if (version < 1 || version > host.machine.logicVersion()) {
            throw new IllegalArgumentException("the machine does not have this version: version=" + version
                    + ", logicVersion=" + host.machine.logicVersion()
                    + "; versions start at 1, and the newer code must be deployed first");
        }
        return host.upgrade(version).thenApply(none -> null);
    }

    /**
     * Has this host write a snapshot, in addition to the automatic ones. Another host writes it if this host's results
     * are the odd ones, or if its snapshot hangs.
     *
     * @return the snapshot's offset, once it is stored and has been read back. Fails on a host that is {@link
     *     MachineStatus.State#DIVERGED}
     */
    public CompletableFuture<Long> snapshot() {
        host.checkNotInMachine();
        host.endIfFailed();
        return host.snapshots.request();
    }

    /**
     * Returns a future that completes when the host has first caught up with the log, or fails if it stops earlier.
     * Calls need not wait for it.
     */
    public CompletableFuture<Void> ready() {
        return host.ready.copy();
    }

    /** Completes when the host or its client is closed, or fails with {@link HostStoppedException}. */
    public CompletableFuture<Void> stopped() {
        return host.stopped.copy();
    }

    /** Returns the offset of the last record that this host has applied, or -1. */
    public long appliedOffset() {
        return host.context.nextOffset() - 1;
    }

    /** Returns whether this host has an active {@link Term}. Any host accepts commands and reads. */
    public boolean isLeader() {
        return !host.hasEnded() && host.duties.isLeader();
    }

    /** Sets whether this host runs the leader's duties. False also ends its term. It still takes snapshots. */
    public void mayLead(boolean value) {
        host.duties.mayLead(value);
    }

    /** Returns this host's state and progress. Never waits for the brokers or the application, also after a stop. */
    public MachineStatus status() {
        return host.monitor.status();
    }

    /**
     * Returns the {@link #status()} as metrics named {@code machine.*}, with the name in the label {@code machine}.
     *
     * <p>The gauges {@code ready}, {@code diverged}, {@code stopped} and {@code leader} are 1 or 0, and
     * {@code diverged} follows {@link MachineStatus#resultsDiffer()}. The other gauges are {@code term},
     * {@code version}, {@code applied.offset}, {@code lag} in records, {@code commands.pending}, {@code reads.pending},
     * {@code log.bytes}, {@code snapshot.offset} and {@code snapshot.age.ms}. A term, offset or age is -1 if there is
     * none. {@code snapshot.failures} is a counter.
     */
    public List<Metric> metrics() {
        return HostMonitor.metrics(status());
    }

    /**
     * Ends the duties, gives pending commands 2 seconds to complete, fails the other calls and stops the threads.
     * Interrupts application code that still blocks them. Idempotent. In a callback or a duty, it does not wait.
     */
    @Override
    public void close() {
        host.close();
    }

    /** Configures and starts a host. Not thread-safe. */
    public static final class Builder {
        private static final int DEFAULT_REPLICAS = 3;
        private static final Duration TIMEOUT_MAX = Duration.ofDays(365);

        private final String name;
        private final @Nullable Broker broker;
        private final @Nullable Client client;
        private int replicas;
        private NewTopic.Durability durability = NewTopic.Durability.FSYNCED;
        private long snapshotEvery;
        private Duration timeout = Duration.ofSeconds(30);
        private Duration leaderTimeout = Duration.ofSeconds(5);
        private boolean mayLead = true;
        private boolean checksResults = true;
        private boolean isStrict;
        private @Nullable Supplier<? extends StateMachine<?, ?>> spares;

        private Builder(String name, @Nullable Broker broker, @Nullable Client client) {
            if (Objects.requireNonNull(name, "name").isEmpty()) {
                throw new IllegalArgumentException("the name of a state machine must not be empty");
            }
            this.name = name;
            this.broker = broker;
            this.client = client;
        }

        /**
         * Sets the replication factor of new topics, and the minimum for existing ones. The first start waits for that
         * many brokers. Default 3; on a broker with {@code local:}, the topics grow to 3 as brokers join.
         *
         * <p>The min ISR of new topics is a majority of the count.
         */
        public Builder replicas(int count) {
            replicas = (int) positive("replicas", count);
            return this;
        }

        /**
         * Sets the durability of new topics, and the minimum for existing ones. Default {@code FSYNCED}.
         *
         * <p>With {@code REPLICATED}, a command completes before the fsync. If a topic is fsynced and has no
         * {@code recovery.quorum}, the host sets that key to {@code majority}, or logs a warning if it is not allowed
         * to. If a topic has that key but is not fsynced, as for a moment after a repair of the metadata, a starting
         * host that requires {@code FSYNCED} waits until it is.
         */
        public Builder durability(NewTopic.Durability value) {
            durability = Objects.requireNonNull(value, "durability");
            return this;
        }

        /**
         * Sets the number of commands between snapshots. By default there is one after 100,000 records. In either case
         * there is one after 64 MiB. Both defaults wait until the log has grown by a quarter of the last snapshot.
         *
         * <p>By default, a host requests at most one snapshot per second, unless the broker has a size limit.
         */
        public Builder snapshotEvery(long commands) {
            snapshotEvery = positive("snapshotEvery", commands);
            return this;
        }

        /**
         * Sets how long a command or read may take, including retries: 100 ms or more, default 30 s.
         *
         * <p>The time includes the wait for {@link Replicated#ready()}.
         */
        public Builder timeout(Duration value) {
            timeout = inRange("timeout", value, Duration.ofMillis(100));
            return this;
        }

        /** Sets how long other hosts wait before they replace this host as the leader: 500 ms or more, default 5 s. */
        public Builder leaderTimeout(Duration value) {
            leaderTimeout = inRange("leaderTimeout", value, Duration.ofMillis(500));
            return this;
        }

        /** Sets the first value of {@link Replicated#mayLead}. Default true. */
        public Builder mayLead(boolean value) {
            mayLead = value;
            return this;
        }

        /**
         * Sets whether this host compares its results with those of other hosts. Default true. Without that, its
         * snapshots make its state that of all hosts, even if it contradicts results that callers have seen.
         */
        public Builder checkResults(boolean value) {
            checksResults = value;
            return this;
        }

        /**
         * Sets whether differing results make this host {@link MachineStatus.State#DIVERGED}, in which it writes no
         * snapshot. That can affect all hosts at once. Default false: the host reports the difference in its status,
         * stays healthy, and leaves snapshots to a better host while one writes them. Has no effect on a host that does
         * not {@linkplain #checkResults check its results}.
         */
        public Builder strictResults(boolean value) {
            isStrict = value;
            return this;
        }

        /**
         * Has this host restore each of its snapshots into a spare machine, before any host can use the snapshot or
         * trim the log. If {@link StateMachine#restore} throws, the snapshot fails. By default, only the checksum is
         * verified. The spare runs on the snapshot's thread, and is closed afterwards if it is {@link AutoCloseable}.
         *
         * <p>If the spare is a {@link PersistentStateMachine}, the host first calls its {@code open}.
         *
         * @param factory returns a new, empty machine that shares no state or files with a running one
         */
        public Builder verifySnapshots(Supplier<? extends StateMachine<?, ?>> factory) {
            spares = Objects.requireNonNull(factory, "factory");
            return this;
        }

        private static long positive(String what, long value) {
            if (value < 1) {
                throw new IllegalArgumentException(what + " must be 1 or more: " + what + "=" + value);
            }
            return value;
        }

        private static Duration inRange(String what, Duration value, Duration minimum) {
            if (Objects.requireNonNull(value, what).compareTo(minimum) < 0 || value.compareTo(TIMEOUT_MAX) > 0) {
                throw new IllegalArgumentException(what + " out of range: " + what + "=" + value + ", allowed: "
                        + minimum.toMillis() + " ms to 365 days");
            }
            return value;
        }

        /** Like {@link #start(StateMachine, Codec, Codec)}, for commands and results that are bytes. */
        public Replicated<byte[], byte[]> start(StateMachine<byte[], byte[]> machine) {
            return start(machine, Codec.bytes(), Codec.bytes());
        }

        /** Like {@link #start(StateMachine, ValueCodec, ValueCodec)}. */
        public <C, R> Replicated<C, R> start(StateMachine<C, R> machine, Codec<C> commands, Codec<R> results) {
            return start(machine, (ValueCodec<C>) commands, (ValueCodec<R>) results);
        }

        /**
         * Starts a host and returns at once, so hosts can start in any order. In the background, it creates the topics,
         * restores the newest snapshot and replays the log. If an existing topic has unsafe settings, the host stops.
         *
         * @param machine a machine that no other host uses, and that is empty unless it is persistent
         * @throws IllegalArgumentException if the name does not make valid topic names
         */
        public <C, R> Replicated<C, R> start(
                StateMachine<C, R> machine, ValueCodec<C> commands, ValueCodec<R> results) {
            final TypedMachine<C, R> typed = new TypedMachine<>(machine, commands, results);
            final boolean isLocal = broker != null && broker.coordination().startsWith("local:");
            final Settings settings = new Settings(
                    name,
                    replicas > 0 || isLocal ? replicas : DEFAULT_REPLICAS,
                    durability,
                    snapshotEvery,
                    timeout,
                    leaderTimeout,
                    mayLead,
                    checksResults,
                    isStrict,
                    spares);
            // Validates the longer topic name.
            settings.snapshots();
            final Client used = broker == null ? Objects.requireNonNull(client) : broker.client();
            final Host<C, R> host = new Host<>(settings, used, broker != null, machine, typed);
            host.start();
            return new Replicated<>(host);
        }
    }
}
