package io.tidemark.kafka.admin;

import io.tidemark.kafka.admin.AdminOutcome.Rejection;
import io.tidemark.kafka.broker.Timers;
import io.tidemark.kafka.call.ClientSession;
import io.tidemark.text.LogText;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Collects a request's changes to the replication rates of a Kafka broker, and applies them to the cluster's throttle.
 * The rate is temporary: Kafka's reassignment tool deletes it after every move, which must not clear an operator's own.
 */
final class ReassignmentThrottle {
    static final List<String> KEYS =
            List.of("leader.replication.throttled.rate", "follower.replication.throttled.rate");

    private static final String DIRECTORY_RATE = "replica.alter.log.dirs.io.max.bytes.per.second";

    /** The throttle is in the coordination store, whose outage must not hold up the broker's other settings. */
    private static final long READ_TIMEOUT_MS = 1_000;

    private OptionalLong rate = OptionalLong.empty();
    private boolean isDeleted;

    /** Of two rates the lower applies. Throws a {@link Rejection} for any other setting. */
    void set(String name, @Nullable String value) {
        if (name.equals(DIRECTORY_RATE)) {
            throw new Rejection(
                    Errors.INVALID_CONFIG,
                    "a broker has one data directory, so no replica moves between directories: setting=" + name
                            + "; omit --replica-alter-log-dirs-throttle");
        }
        if (!KEYS.contains(name)) {
            throw new Rejection(
                    Errors.INVALID_REQUEST,
                    "a running broker cannot change this setting: setting=" + LogText.escape(name)
                            + "; edit its configuration and restart it");
        }
        rate = OptionalLong.of(Math.min(parse(name, String.valueOf(value)), rate.orElse(Long.MAX_VALUE)));
    }

    /** Other settings have no dynamic value, so deleting one does nothing. */
    void delete(String name) {
        isDeleted |= KEYS.contains(name);
    }

    void apply(AdminExchange admin, boolean validateOnly, Consumer<AdminOutcome> done) {
        if (validateOnly || (rate.isEmpty() && !isDeleted)) {
            done.accept(AdminOutcome.OK);
            return;
        }
        Map<String, String> settings = Map.of(
                AdminSettings.THROTTLE_BYTES,
                rate.isEmpty() ? "" : Long.toString(rate.getAsLong()),
                AdminSettings.TEMPORARY,
                "true");
        admin.send(
                admin.command(AdminOperation.REPLICATION_THROTTLE, "", settings, List.of()),
                reply -> done.accept(AdminOutcome.of(reply)));
    }

    /** Passes the stored rate in decimal, or an empty text if there is none or it cannot be read. */
    static void read(ClientSession session, Consumer<String> onRate) {
        AtomicBoolean isDone = new AtomicBoolean();
        Consumer<String> once = text -> {
            if (!isDone.getAndSet(true)) {
                onRate.accept(text);
            }
        };
        Timers.Timer timer = session.schedule(READ_TIMEOUT_MS, () -> once.accept(""));
        session.admin(
                new AdminCommand(AdminOperation.REPLICATION_THROTTLE.code(), 0, "", Map.of(), List.of()), reply -> {
                    timer.cancel();
                    once.accept(reply.code() == ErrorCode.NONE ? reply.message() : "");
                });
    }

    private static long parse(String name, String value) {
        try {
            long rate = Long.parseLong(value.strip());
            if (rate > 0) {
                return rate;
            }
        } catch (NumberFormatException invalid) {
            // Reported below.
        }
        throw new Rejection(
                Errors.INVALID_CONFIG,
                "invalid rate: " + name + "=" + LogText.escape(value) + "; choose 1 or more bytes per second");
    }
}
