package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.spi.SystemSeam;
import io.tidemark.coordination.spi.Uninterruptibly;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one member on a thread that starts it, reports its quorum, purges its files and stops it. That thread writes all
 * mutable fields.
 */
final class EmbeddedServer implements CoordinationServer {
    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedServer.class);
    private static final long CHECK_INTERVAL_MS = 50;
    private static final long OUTAGE_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long FIRST_WARNING_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long WARNING_INTERVAL_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long PURGE_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);
    private static final Duration STOP_WAIT = Duration.ofSeconds(10);

    private final MemberList members;
    private final Member own;
    private final Config config;
    private final Path path;
    private final MemberThreads threads;
    private final Thread thread;
    private final LongSupplier nanoClock = SystemSeam.nanoClock();
    private final CompletableFuture<Void> started = new CompletableFuture<>();
    private final CompletableFuture<Void> joined = new CompletableFuture<>();
    private final CountDownLatch stopRequest = new CountDownLatch(1);
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private volatile CompletableFuture<Void> outage = new CompletableFuture<>();
    private volatile String waitingFor = "the embedded ZooKeeper has no quorum yet";
    private long lastQuorumNs;
    private long nextWarningNs;

    private EmbeddedServer(MemberList members, Member own, Config config) {
        this.members = members;
        this.own = own;
        this.config = config;
        path = config.directory().resolve("zookeeper");
        threads = new MemberThreads(config.name(), this::fail);
        thread = threads.newThread(this::run);
    }

    /** Returns when the member has loaded its data and listens. */
    static EmbeddedServer start(MemberList members, Member own, Config config) {
        EmbeddedServer server = new EmbeddedServer(members, own, config);
        server.thread.start();
        try {
            server.started.join();
            return server;
        } catch (CompletionException failed) {
            server.close();
            throw (CoordinationException) Objects.requireNonNull(failed.getCause());
        }
    }

    @Override
    public CompletionStage<Void> joined() {
        return joined.minimalCompletionStage();
    }

    @Override
    public CompletionStage<Void> outage() {
        return outage.minimalCompletionStage();
    }

    @Override
    public String waitingFor() {
        return waitingFor;
    }

    @Override
    public void close() {
        stopRequest.countDown();
        if (thread.equals(Thread.currentThread())) {
            return;
        }
        Uninterruptibly.join(thread, STOP_WAIT);
        List<String> remaining = threads.awaitEnd();
        if (!remaining.isEmpty()) {
            LOG.warn("threads of the embedded ZooKeeper did not end in time: member={}, threads={}", own, remaining);
        }
    }

    private void fail(Throwable cause) {
        if (stopRequest.getCount() > 0) {
            failure.compareAndSet(null, cause);
            stopRequest.countDown();
        }
    }

    private void run() {
        MemberPeer peer = null;
        try {
            MemberThreads.interceptExits();
            new MemberAddresses(own, members.bind()).requireFreePorts();
            MemberDirectory directory = new MemberDirectory(path, members.all().size());
            peer = new MemberPeer(members, own, config, this::fail);
            peer.open(directory);
            started.complete(null);
            supervise(peer, directory);
        } catch (Throwable thrown) {
            fail(thrown);
        }
        try {
            if (peer != null) {
                peer.close();
            }
            threads.wake();
        } catch (Throwable thrown) {
            LOG.warn("the embedded ZooKeeper did not stop cleanly: member={}", own, thrown);
        }
        reportEnd();
    }

    private void reportEnd() {
        Throwable cause = failure.get();
        CoordinationException end = cause == null
                ? new CoordinationException("the embedded ZooKeeper is closed: member=" + own)
                : new CoordinationException(
                        "the embedded ZooKeeper " + (started.isDone() ? "has stopped" : "cannot start") + ": member="
                                + own + ", directory=" + path + ": " + explain(cause),
                        cause);
        waitingFor = String.valueOf(end.getMessage());
        outage.complete(null);
        if (!started.completeExceptionally(end) && cause != null) {
            config.onFailure().accept(end);
        }
        joined.completeExceptionally(end);
    }

    private static String explain(Throwable cause) {
        if (cause instanceof CoordinationException || cause instanceof IllegalArgumentException) {
            return String.valueOf(cause.getMessage());
        }
        if (cause instanceof LinkageError) {
            return cause + "; the server needs ZooKeeper 3.8 or 3.9, io.dropwizard.metrics:metrics-core and"
                    + " org.xerial.snappy:snappy-java on the class path";
        }
        return cause + (cause.getCause() == null ? "" : ", cause=" + cause.getCause())
                + "; if the directory is corrupt, move it away, and the member copies the data from the others";
    }

    private void supervise(MemberPeer peer, MemberDirectory directory) throws InterruptedException {
        lastQuorumNs = nanoClock.getAsLong();
        nextWarningNs = lastQuorumNs + FIRST_WARNING_NS;
        long nextPurgeNs = lastQuorumNs;
        while (!stopRequest.await(CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
            // The host may have replaced the procedure, as ZooKeeperServerEmbedded does.
            MemberThreads.interceptExits();
            long nowNs = nanoClock.getAsLong();
            if (!peer.hasQuorum()) {
                withoutQuorum(peer, nowNs);
                continue;
            }
            if (nowNs - nextPurgeNs >= 0) {
                nextPurgeNs = nowNs + PURGE_INTERVAL_NS;
                purge(directory);
            }
            withQuorum(nowNs);
        }
    }

    private void withQuorum(long nowNs) {
        if (outage.isDone()) {
            outage = new CompletableFuture<>();
            LOG.info("the embedded ZooKeeper has a quorum: member={}", own);
        }
        lastQuorumNs = nowNs;
        nextWarningNs = nowNs + FIRST_WARNING_NS;
        waitingFor = "the embedded ZooKeeper has a quorum";
        joined.complete(null);
    }

    private void withoutQuorum(MemberPeer peer, long nowNs) {
        Member disagreeing = peer.withOtherList();
        String otherList = "another host has a different member list: host=" + disagreeing + ", ownList="
                + members.all() + "; give every host the same URI";
        // A member with data keeps running, so that a misconfigured host cannot stop it.
        if (disagreeing != null && peer.abstains()) {
            throw new CoordinationException(otherList);
        }
        String need = peer.abstains()
                ? "this member has no data, so it needs all members to start a new ensemble, or a majority of members"
                        + " that have their data"
                : "it needs a majority of members that have their data";
        waitingFor = "the embedded ZooKeeper has no quorum: member=" + own + ", members="
                + members.all().size() + ", unreachable=" + peer.unreachable() + "; "
                + (disagreeing == null ? need : otherList);
        if (nowNs - lastQuorumNs >= OUTAGE_NS) {
            outage.complete(null);
        }
        if (nowNs - nextWarningNs >= 0) {
            nextWarningNs = nowNs + WARNING_INTERVAL_NS;
            LOG.warn("{}", waitingFor);
        }
    }

    private void purge(MemberDirectory directory) {
        try {
            directory.purge();
        } catch (IOException failed) {
            LOG.warn("old files of the embedded ZooKeeper cannot be deleted: directory={}", path, failed);
        }
    }
}
