package io.tidemark.coordination.postgres;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.coordination.spi.RemoteSession;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Renews the client's sessions, ends the silent sessions of other clients, and waits for notifications. It has its own
 * connection, so that no call delays a renewal.
 */
final class SessionThread extends LinkThread {
    static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Without notifications, this is the longest delay of a watch. */
    private static final long POOLED_POLL_NS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Longer than the lock timeout of {@code tidemark_write}. */
    private static final Duration TIMEOUT_MIN = Duration.ofSeconds(2);

    private static final int RENEWALS_PER_TTL = 6;

    private final PostgresCoordination client;
    private final Store store;
    private final CallThread callThread;
    private final CoordinationConfig config;
    private final SilentSessions silent = new SilentSessions();
    private final CountDownLatch firstLook = new CountDownLatch(1);

    /** This client's sessions that it could not close. Their keys would delay an election for another TTL. */
    final Set<Long> unclosed = ConcurrentHashMap.newKeySet();

    private boolean hasFailed;
    private String reported = "";

    SessionThread(
            PostgresCoordination client, Link link, Store store, CallThread callThread, CoordinationConfig config) {
        super(config.clientName() + "-postgres-sessions", link);
        this.client = client;
        this.store = store;
        this.callThread = callThread;
        this.config = config;
    }

    /**
     * Only clients end sessions, so those of a stopped cluster remain until the next client has seen them for a TTL.
     * That client delays its first call while a session is overdue, to show what a service with its own timers would
     * show.
     */
    void awaitFirstLook() {
        if (firstLook.getCount() > 0) {
            Uninterruptibly.await(config.operationTimeout().multipliedBy(3).dividedBy(4), firstLook::await);
            endFirstLook();
        }
    }

    void endFirstLook() {
        firstLook.countDown();
    }

    @Override
    void step() {
        link.setTimeout(client.sessions().stream()
                .map(session -> session.ttl().dividedBy(3))
                .min(Comparator.naturalOrder())
                .map(third -> third.compareTo(TIMEOUT_MIN) < 0 ? TIMEOUT_MIN : third)
                .orElse(config.operationTimeout()));
        if (!link.isOpen()) {
            client.connect(link);
        }
        // Before the poll, so that no commit falls between the two.
        boolean isListening = link.listen();
        renew();
        poll();
        if (!reported.isEmpty()) {
            LOG.info("PostgreSQL is usable again: servers={}", client.servers());
        }
        reported = "";
        hasFailed = false;
        if (!isListening) {
            awaitWake(POOLED_POLL_NS);
            return;
        }
        long endNs = nowNs() + POLL_NS;
        for (long leftNs = POLL_NS; leftNs > 0 && !isStopped(); leftNs = endNs - nowNs()) {
            link.notifications((int) TimeUnit.NANOSECONDS.toMillis(leftNs) + 1).forEach(this::notified);
        }
    }

    private void notified(String payload) {
        String[] parts = payload.split(" ", 2);
        if (parts.length == 2 && parts[1].equals(store.location().cluster()) && parts[0].matches("\\d{1,18}")) {
            callThread.announce(Long.parseLong(parts[0]));
        }
    }

    private void renew() {
        List<RemoteSession> due =
                client.sessions().stream().filter(SessionThread::isDue).toList();
        if (due.isEmpty()) {
            return;
        }
        long sentNs = config.nanoClock().getAsLong();
        List<Store.Outcome> outcomes = store.write(
                link,
                due.stream().map(session -> List.of(Operation.renew(session))).toList());
        for (int i = 0; i < due.size(); i++) {
            if (outcomes.get(i).isCommitted()) {
                due.get(i).renewed(sentNs);
            } else {
                due.get(i).expired();
            }
        }
    }

    private static boolean isDue(RemoteSession session) {
        long ttlNs = session.ttl().toNanos();
        return session.state() == Session.State.SUSPENDED
                || (session.state() == Session.State.CONNECTED
                        && ttlNs - session.remainingNs() >= ttlNs / RENEWALS_PER_TTL);
    }

    private void poll() {
        Store.Sessions found = store.sessions(link);
        List<Operation> reports = new ArrayList<>(silent.observe(found.server, found.rows, nowNs()));
        unclosed.removeIf(id -> found.rows.stream().noneMatch(row -> row.id() == id));
        unclosed.forEach(id -> reports.add(Operation.close(id)));
        callThread.announce(found.revision);
        if (found.rows.stream().noneMatch(SilentSessions.Row::isOverdue)) {
            endFirstLook();
        }
        try {
            if (!reports.isEmpty()) {
                store.write(link, reports.stream().map(List::of).toList())
                        .forEach(outcome -> callThread.announce(outcome.number()));
            }
        } catch (CoordinationException failure) {
            if (!link.isOpen()) {
                throw failure;
            }
            // This says nothing about the client's own sessions. For example, its role may only read.
            silent.reset();
            endFirstLook();
        }
    }

    @Override
    long failed(CoordinationException failure) {
        silent.reset();
        client.sessions().forEach(RemoteSession::suspended);
        callThread.doubt();
        if (failure instanceof Tables.Created && !hasFailed) {
            hasFailed = true;
            return 0;
        }
        // One failure, such as that of an idle connection that a proxy has closed, is not worth a warning.
        if (hasFailed && !String.valueOf(failure.getMessage()).equals(reported)) {
            reported = String.valueOf(failure.getMessage());
            LOG.warn("Cannot use PostgreSQL for coordination; retrying: {}", reported);
        }
        if (hasFailed) {
            endFirstLook();
        }
        hasFailed = true;
        return client.hasSessions() ? POLL_NS : Long.MAX_VALUE;
    }
}
