package io.tidemark.coordination.etcd;

import io.grpc.Status;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.spi.ClientLoop;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds a member that authenticates the client and serves a quorum read. Attempts overlap, so a silent member or a slow
 * name lookup delays the next attempt only briefly. Each uses a new channel, because gRPC backs off for up to two
 * minutes. Confined to the loop.
 */
final class MemberSearch {
    private static final long PAUSE_NS_MIN = 20_000_000L;
    private static final long PAUSE_NS_MAX = 500_000_000L;

    private final EtcdContext context;
    private final Function<EtcdAddress.Member, EtcdChannel> channels;
    private final Consumer<EtcdChannel> onFound;
    private final Consumer<CoordinationException> onDenied;
    private final Map<EtcdAddress.Member, EtcdChannel> attempts = new HashMap<>();
    private ClientLoop.@Nullable Timer timer;
    private int nextMember;
    private long pauseNs;

    /** The search stops before it calls {@code onFound} or {@code onDenied}. */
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
            backOff();
        }
    }

    void stop() {
        cancelTimer();
        attempts.values().forEach(EtcdChannel::close);
        attempts.clear();
    }

    /** Lets the next search start without a pause. Does not affect a running one. */
    void resetBackoff() {
        if (timer == null) {
            pauseNs = 0;
        }
    }

    private void backOff() {
        attemptAfter(pauseNs);
        pauseNs = Math.max(PAUSE_NS_MIN, Math.min(PAUSE_NS_MAX, pauseNs * 2));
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
        attemptAfter(PAUSE_NS_MAX);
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
            tried.authenticate(step(
                    tried, "authenticate", () -> tried.probe(step(tried, "connect", () -> found(tried)))));
        } catch (CoordinationException unusable) {
            denied(unusable);
        }
    }

    /** Returns the handler for one step of an attempt, which ignores the result if the attempt has ended. */
    private Consumer<Status> step(EtcdChannel tried, String what, Runnable next) {
        return status -> {
            if (attempts.get(tried.member()) != tried) {
                return;
            }
            if (status.isOk()) {
                next.run();
            } else if (EtcdErrors.isDenied(status)) {
                denied(EtcdErrors.denied(status, what, context.address().servers()));
            } else {
                attempts.remove(tried.member());
                tried.close();
                backOff();
            }
        };
    }

    private void found(EtcdChannel tried) {
        attempts.remove(tried.member());
        nextMember = context.address().members().indexOf(tried.member()) + 1;
        stop();
        onFound.accept(tried);
    }

    private void denied(CoordinationException cause) {
        stop();
        resetBackoff();
        onDenied.accept(cause);
    }
}
