package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.internal.TlsCache;
import io.tidemark.coordination.internal.support.LibraryClasses;
import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.apache.zookeeper.common.X509Util;
import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one member on a thread that starts it, reports its quorum, purges its files, pauses it while it lacks a
 * working disk, memory or a port, and stops it. That thread writes all mutable fields.
 */
final class EmbeddedServer implements CoordinationServer {
    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedServer.class);
    private static final long CHECK_INTERVAL_MS = 50;
    private static final long RETRY_MS_MIN = 1_000;
    private static final long RETRY_MS_MAX = 30_000;
    private static final long SLOW_FSYNC_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long OUTAGE_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long FIRST_WARNING_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long WARNING_INTERVAL_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long PURGE_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);
    private static final Duration STOP_WAIT = Duration.ofSeconds(10);

    private final MemberList members;
    private final Member own;
    private final MemberAddresses addresses;
    private final Config config;
    private final @Nullable TlsCache tls;
    private final Path path;
    private final MemberThreads threads;
    private final StateWriter stateWriter;
    private final Thread thread;
    private final LongSupplier nanoClock = SystemSeam.nanoClock();
    private final CompletableFuture<Void> started = new CompletableFuture<>();
    private final CompletableFuture<Void> joined = new CompletableFuture<>();
    private final CountDownLatch stopRequest = new CountDownLatch(1);
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private volatile CompletableFuture<Void> outage = new CompletableFuture<>();
    private volatile String waitingFor = "the embedded ZooKeeper has no quorum yet";
    private volatile List<EnsembleMember> states = List.of();
    private volatile boolean hasSessions;
    private volatile String clusterId = "";
    private @Nullable MemberPeer unclosed;
    private long retryMs = RETRY_MS_MIN;
    private long lastQuorumNs;
    private long nextWarningNs;
    private long nextStopWarningNs = nanoClock.getAsLong();
    private long nextSlowWarningNs = nanoClock.getAsLong();

    private EmbeddedServer(MemberList members, Member own, Config config) {
        this.members = members;
        this.own = own;
        this.config = config;
        tls = config.security().tls().map(TlsCache::new).orElse(null);
        addresses = new MemberAddresses(own, members.bind());
        path = MemberDirectory.of(config);
        threads = new MemberThreads(config.name(), this::fail);
        stateWriter = new StateWriter(config, own, members.clientUri());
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
    public List<EnsembleMember> members() {
        return states;
    }

    @Override
    public boolean hasSessions() {
        return hasSessions;
    }

    @Override
    public Optional<String> clusterId() {
        return Optional.of(clusterId).filter(id -> !id.isEmpty());
    }

    @Override
    public void close() {
        stopRequest.countDown();
        if (thread.equals(Thread.currentThread())) {
            return;
        }
        Uninterruptibly.join(thread, STOP_WAIT);
        List<String> remaining = threads.awaitEnd();
        threads.release();
        if (!remaining.isEmpty()) {
            LOG.warn("threads of the embedded ZooKeeper did not end in time: member={}, threads={}", own, remaining);
        }
    }

    private void fail(Throwable cause) {
        if (stopRequest.getCount() > 0) {
            failure.compareAndSet(null, cause);
        }
    }

    private void run() {
        try (IdentityFile file = IdentityFile.lock(path)) {
            Membership membership =
                    new Membership(members, config, file, nanoClock, LoggerFactory.getLogger(Membership.class));
            boolean runs = !membership.identity().isRemoved();
            while (runs) {
                runPeer(membership, file);
                runs = !membership.identity().isRemoved()
                        && (failure.get() == null ? awaitRelease(membership) : awaitRemedy());
            }
            if (unclosed != null) {
                var unused = closePeer();
            }
            if (membership.identity().isRemoved()) {
                leave(membership);
            }
        } catch (Throwable thrown) {
            failure.set(thrown);
        }
        reportEnd();
    }

    /** Waits until the next peer can use the files and ports. Returns whether it should start. */
    private boolean awaitRelease(Membership membership) throws InterruptedException {
        // Netty's threads take seconds to end, and the others may need an added member for their quorum.
        if (!membership.hasData() && !stopRequest.await(CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS) && hasFreePorts()) {
            return true;
        }
        if (stopRequest.getCount() > 0) {
            var unused = threads.awaitEnd();
        }
        return stopRequest.getCount() > 0;
    }

    private boolean hasFreePorts() {
        try {
            addresses.requireFreePorts();
            return true;
        } catch (CoordinationException stillBound) {
            return false;
        }
    }

    /** A broker that is running keeps running without its member. */
    private void leave(Membership membership) throws InterruptedException {
        String removed = "the member was removed from its ensemble: id=" + own.id() + ", members="
                + membership.roster() + "; start this broker with the others' addresses and the scheme zk, or move the"
                + " directory away and add the member again";
        Greeter.announceRemoval(membership, tls, stopRequest);
        if (!joined.isDone()) {
            throw new CoordinationException(removed);
        }
        // The broker then reports the ensemble like one that never ran a member.
        states = List.of();
        waitingFor = removed;
        LOG.warn("{}", removed);
        outage = new CompletableFuture<>();
        stopRequest.await();
    }

    /** Runs the member from its files until it fails, is closed, or needs another peer. */
    private void runPeer(Membership membership, IdentityFile file) {
        MemberPeer peer = null;
        try {
            threads.beforeStart();
            LibraryClasses.initialize(X509Util.class);
            LibraryClasses.initialize(NIOServerCnxnFactory.class);
            MemberThreads.interceptExits();
            checkAddresses(membership.roster());
            MemberDirectory directory =
                    new MemberDirectory(path, membership.roster().all().size());
            directory.files().onFailure(this::fail);
            file.writeThrough(directory.files());
            membership.load();
            peer = new MemberPeer(membership, addresses, config, tls, threads::report);
            peer.open(directory);
            started.complete(null);
            supervise(peer, directory, membership);
            // The stop may interrupt a write, which says nothing about the disk.
            directory.files().onFailure(interrupted -> {});
        } catch (Throwable thrown) {
            fail(thrown);
        }
        unclosed = peer;
        var unused = closePeer();
    }

    /** Returns false if there was not enough memory to stop the peer. Another one must not start before that. */
    private boolean closePeer() {
        threads.beforeStop();
        try {
            try {
                stateWriter.close();
                states = MemberStates.stopped(states, config.id());
                if (unclosed != null) {
                    unclosed.close();
                }
            } catch (OutOfMemoryError shortage) {
                throw shortage;
            } catch (Throwable thrown) {
                // A log cannot be closed cleanly after a failed write.
                if (!(failure.get() instanceof MemberFiles.WriteFailure)) {
                    LOG.warn("the embedded ZooKeeper did not stop cleanly: member={}", own, thrown);
                }
            }
            unclosed = null;
            threads.wake();
            return true;
        } catch (OutOfMemoryError shortage) {
            failure.compareAndSet(null, shortage);
            return false;
        }
    }

    private void checkAddresses(Roster roster) {
        addresses.requireFreePorts();
        String conflict = addresses.conflict(roster.all());
        if (conflict == null) {
            return;
        }
        // An ensemble that has worked, such as one on a single machine, is not stopped.
        if (!MemberDirectory.isUsed(path)) {
            throw new CoordinationException(conflict);
        }
        LOG.warn("the other members may not reach this one: {}", conflict);
    }

    /** Waits if the cause of the member's failure can pass. Returns whether it should start again. */
    private boolean awaitRemedy() throws InterruptedException {
        Throwable cause = failure.get();
        while (true) {
            try {
                return cause != null && started.isDone() && awaitRemedy(cause);
            } catch (OutOfMemoryError stillShort) {
                TimeUnit.MILLISECONDS.sleep(RETRY_MS_MIN);
                if (stopRequest.getCount() == 0) {
                    return false;
                }
            }
        }
    }

    private boolean awaitRemedy(Throwable cause) throws InterruptedException {
        boolean isDisk = MemberFailure.isDiskFault(cause, path);
        if (!isDisk && !MemberFailure.isShortage(cause)) {
            return false;
        }
        waitingFor = isDisk
                ? "the disk of the embedded ZooKeeper is full or failing, so its member has stopped until it can write:"
                        + " member=" + own + ", directory=" + path + ", cause=" + cause.getMessage()
                        + "; free some space, or check the disk"
                : "the member of the embedded ZooKeeper has stopped, and will try again: member=" + own + ": "
                        + MemberFailure.explain(cause, path);
        var unused = threads.awaitEnd();
        // Loading the data again and again would keep the host short of memory.
        long pauseMs = retryMs;
        retryMs = Math.min(2 * pauseMs, RETRY_MS_MAX);
        do {
            long nowNs = nanoClock.getAsLong();
            if (nowNs - nextStopWarningNs >= 0) {
                nextStopWarningNs = nowNs + WARNING_INTERVAL_NS;
                LOG.warn("{}", waitingFor);
            }
            if (stopRequest.await(pauseMs, TimeUnit.MILLISECONDS)) {
                failure.set(null);
                return false;
            }
            pauseMs = RETRY_MS_MIN;
        } while (!closePeer() || (isDisk && !MemberDirectory.takesWrites(path)));
        failure.set(null);
        LOG.info("the member of the embedded ZooKeeper starts again: member={}", own);
        return true;
    }

    private void reportEnd() {
        Throwable cause = failure.get();
        CoordinationException end = cause == null
                ? new CoordinationException("the embedded ZooKeeper is closed: member=" + own)
                : new CoordinationException(
                        "the embedded ZooKeeper " + (started.isDone() ? "has stopped" : "cannot start") + ": member="
                                + own + ", directory=" + path + ": " + MemberFailure.explain(cause, path),
                        cause);
        waitingFor = String.valueOf(end.getMessage());
        outage.complete(null);
        if (!started.completeExceptionally(end) && cause != null) {
            config.onFailure().accept(end);
        }
        joined.completeExceptionally(end);
    }

    private void supervise(MemberPeer peer, MemberDirectory directory, Membership membership)
            throws InterruptedException, IOException {
        lastQuorumNs = nanoClock.getAsLong();
        nextWarningNs = lastQuorumNs + FIRST_WARNING_NS;
        long nextPurgeNs = lastQuorumNs;
        while (!stopRequest.await(CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS) && failure.get() == null) {
            // The host may have replaced the procedure, as ZooKeeperServerEmbedded does.
            MemberThreads.interceptExits();
            long nowNs = nanoClock.getAsLong();
            warnOfSlowFsync(directory.files().takeSlowestFsyncNs(), nowNs);
            if (!membership.step(peer)) {
                return;
            }
            states = MemberStates.seenBy(peer);
            hasSessions = peer.hasQuorum()
                    && !peer.database().getSessionWithTimeOuts().isEmpty();
            stateWriter.tick(states, peer.database(), nowNs);
            if (!peer.hasQuorum()) {
                withoutQuorum(peer, membership, nowNs);
                continue;
            }
            if (nowNs - nextPurgeNs >= 0) {
                nextPurgeNs = nowNs + PURGE_INTERVAL_NS;
                purge(directory);
            }
            clusterId = membership.identity().cluster();
            withQuorum(nowNs);
        }
    }

    private void warnOfSlowFsync(long tookNs, long nowNs) {
        if (tookNs >= SLOW_FSYNC_NS && nowNs - nextSlowWarningNs >= 0) {
            nextSlowWarningNs = nowNs + WARNING_INTERVAL_NS;
            LOG.warn(
                    "the disk of the embedded ZooKeeper is slow: member={}, directory={}, fsyncMs={}; changes of"
                            + " metadata wait for it, and brokers are fenced if an fsync takes about a third of"
                            + " session.ttl.ms={}. Use a faster disk, or raise that key",
                    own,
                    path,
                    TimeUnit.NANOSECONDS.toMillis(tookNs),
                    config.sessionTtl().toMillis());
        }
    }

    private void withQuorum(long nowNs) {
        if (outage.isDone()) {
            outage = new CompletableFuture<>();
            LOG.info("the embedded ZooKeeper has a quorum: member={}", own);
        }
        lastQuorumNs = nowNs;
        retryMs = RETRY_MS_MIN;
        nextWarningNs = nowNs + FIRST_WARNING_NS;
        waitingFor = "the embedded ZooKeeper has a quorum";
        joined.complete(null);
    }

    private void withoutQuorum(MemberPeer peer, Membership membership, long nowNs) {
        waitingFor = "the embedded ZooKeeper has no quorum: member=" + own + ", members="
                + peer.members().size() + ", unreachable=" + peer.unreachable() + "; "
                + membership.standing().need(peer.withOtherList());
        if (nowNs - lastQuorumNs >= OUTAGE_NS) {
            outage.complete(null);
        }
        if (nowNs - nextWarningNs >= 0) {
            nextWarningNs = nowNs + WARNING_INTERVAL_NS;
            List<Member> unresolved = MemberAddresses.unresolved(peer.unreachable());
            LOG.warn("{}{}", waitingFor, unresolved.isEmpty() ? "" : "; these names do not resolve: " + unresolved);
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
