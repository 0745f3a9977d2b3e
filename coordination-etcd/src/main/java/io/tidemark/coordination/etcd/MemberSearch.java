package io.tidemark.coordination.etcd;

import io.grpc.Status;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.internal.support.RetryPause;
import io.tidemark.coordination.spi.ClientLoop;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a member that authenticates the client and serves a quorum read. Attempts overlap, so a silent member or a slow
 * name lookup delays the next attempt only briefly. Each uses a new channel, because gRPC backs off for up to two
 * minutes. Confined to the loop.
 *
 * <p>A rejection does not end the search. A wrong password or an unreadable file is reported at once, because it
 * affects all members. Any other rejection may concern one member, such as its expired certificate. It is reported only
 * when every member has failed and at least half of them have rejected the client.
 */
final class MemberSearch {
    private static final Logger LOG = LoggerFactory.getLogger(MemberSearch.class);
    /** How long an attempt may run before the next one starts. */
    private static final Duration OVERLAP_DELAY = Duration.ofMillis(500);

    private final EtcdContext context;
    private final Function<EtcdAddress.Member, EtcdChannel> channels;
    private final Consumer<EtcdChannel> onFound;
    private final Consumer<CoordinationException> onDenied;
    private final Map<EtcdAddress.Member, EtcdChannel> attempts = new HashMap<>();
    /** The result of each member's last attempt in this search. */
    private final Map<EtcdAddress.Member, Status> failures = new HashMap<>();
    /** The members whose rejection has been logged. */
    private final Set<EtcdAddress.Member> logged = new HashSet<>();

    private final RetryPause pause = new RetryPause(Duration.ofMillis(20), OVERLAP_DELAY);
    private ClientLoop.@Nullable Timer timer;
    private @Nullable CoordinationException denial;
    private int nextMember;
    private boolean startsAtOnce = true;

    /** The search stops before it calls {@code onFound}. It may call {@code onDenied} after every attempt. */
    MemberSearch(
            EtcdContext context,
            Function<EtcdAddress.Member, EtcdChannel> channels,
            Consumer<EtcdChannel> onFound,
            Consumer<CoordinationException> onDenied) {
        this.context = context;
        this.channels = channels;
        this.onFound = onFound;
        this.onDenied = onDenied;
    }

    /** Starts with the member after the one last found, unless a search is running. */
    void start() {
        if (timer == null) {
            attemptAfter(startsAtOnce ? 0 : pause.nextNs());
            startsAtOnce = false;
        }
    }

    void stop() {
        cancelTimer();
        attempts.values().forEach(EtcdChannel::close);
        attempts.clear();
        failures.clear();
        denial = null;
    }

    /** Lets the next search start without a pause. Does not affect a running one. */
    void resetBackoff() {
        if (timer == null) {
            startsAtOnce = true;
            pause.reset();
        }
    }

    /** Returns the error for a call that timed out during this search, if a member has rejected the client. */
    Optional<CoordinationException> explainTimeout(String details) {
        if (denial != null) {
            return Optional.of(denial);
        }
        return rejecting().stream()
                .findFirst()
                .map(member -> new ConnectionLostException("etcd not reached: " + details + ", rejectedBy=" + member
                        + ", status=" + EtcdErrors.describe(failureOf(member))
                        + "; check that member's certificate, and that the other members are running"));
    }

    private void attemptAfter(long delayNs) {
        cancelTimer();
        timer = context.loop().scheduleNs(delayNs, this::attemptNext);
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    private void attemptNext() {
        attemptAfter(OVERLAP_DELAY.toNanos());
        List<EtcdAddress.Member> members = context.address().members();
        for (int i = 0; i < members.size(); i++) {
            EtcdAddress.Member member = members.get(nextMember % members.size());
            nextMember = (nextMember + 1) % members.size();
            if (!attempts.containsKey(member)) {
                attempt(member);
                return;
            }
        }
    }

    private void attempt(EtcdAddress.Member member) {
        try {
            EtcdChannel tried = channels.apply(member);
            attempts.put(member, tried);
            tried.authenticate(step(tried, () -> tried.probe(step(tried, () -> found(tried)))));
        } catch (CoordinationException unusable) {
            endAttempt(member);
            denied(unusable);
        }
    }

    /** Returns the handler for one step of an attempt, which ignores the result if the attempt has ended. */
    private Consumer<Status> step(EtcdChannel tried, Runnable next) {
        return status -> {
            if (attempts.get(tried.member()) != tried) {
                return;
            }
            if (status.isOk()) {
                next.run();
            } else {
                failed(tried.member(), status);
            }
        };
    }

    private void endAttempt(EtcdAddress.Member member) {
        EtcdChannel tried = attempts.remove(member);
        if (tried != null) {
            tried.close();
        }
        attemptAfter(pause.nextNs());
    }

    private void failed(EtcdAddress.Member member, Status status) {
        endAttempt(member);
        failures.put(member, status);
        List<EtcdAddress.Member> rejecting = rejecting();
        long members = context.address().members().stream().distinct().count();
        denial = null;
        if (EtcdErrors.isWrongPassword(status)) {
            denied(EtcdErrors.denied(status, "authenticate", context.address().servers()));
        } else if (failures.size() == members && 2L * rejecting.size() >= members) {
            EtcdAddress.Member first = rejecting.get(0);
            denied(EtcdErrors.denied(
                    failureOf(first),
                    "connect member=" + first,
                    context.address().servers()));
        }
    }

    private List<EtcdAddress.Member> rejecting() {
        return context.address().members().stream()
                .distinct()
                .filter(member -> EtcdErrors.isDenied(failureOf(member)))
                .toList();
    }

    private Status failureOf(EtcdAddress.Member member) {
        return failures.getOrDefault(member, Status.OK);
    }

    private void found(EtcdChannel tried) {
        attempts.remove(tried.member());
        logged.remove(tried.member());
        if (denial == null) {
            rejecting().stream().filter(logged::add).forEach(this::logRejection);
        }
        nextMember = context.address().members().indexOf(tried.member()) + 1;
        stop();
        onFound.accept(tried);
    }

    private void logRejection(EtcdAddress.Member member) {
        LOG.warn(
                "Using another etcd member, because the connection to one was rejected: member={}, status={}; check"
                        + " that member's certificate and the authorities that it trusts",
                member,
                EtcdErrors.describe(failureOf(member)));
    }

    private void denied(CoordinationException cause) {
        denial = cause;
        onDenied.accept(cause);
    }
}
