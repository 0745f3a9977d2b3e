package io.tidemark.statemachine;

import io.tidemark.client.TidemarkException;
import io.tidemark.wire.ErrorCode;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a host has stopped permanently because it cannot continue safely. Fix the cause and start a new one.
 *
 * <p>A host stops in these cases:
 *
 * <ul>
 *   <li>{@code apply}, {@code open} or {@code checkpoint} threw, or {@code restore} threw for every snapshot. The host
 *       cannot skip a command, because its state would then differ from that of the other hosts.
 *   <li>The state machine was upgraded to a version above this host's {@code logicVersion()}.
 *   <li>The state that the host has stored belongs to another log.
 *   <li>The log was deleted, was created again, or has lost records.
 *   <li>The newest snapshot is beyond the log's end, as after a restore of the commands topic alone.
 *   <li>The log was trimmed, and no intact snapshot covers the trimmed commands. The host first waits for a running
 *       host to write one, and stops only when neither topic has grown for 10 s, or for {@code timeout} if that is
 *       shorter.
 *   <li>A record has a newer format than the host knows.
 *   <li>Before the host is ready, a broker rejects its login or its rights. A host that has been ready reports
 *       {@code UNAVAILABLE} instead, and tries again.
 *   <li>When the host starts, the broker's {@code data.bytes.max} is below 4 MiB.
 *   <li>When the host starts, one of its topics has an unsafe setting.
 * </ul>
 *
 * <p>These settings are unsafe:
 *
 * <ul>
 *   <li>fewer replicas or weaker durability than the builder requires
 *   <li>more than one partition
 *   <li>a min ISR of 1, although the builder requires several replicas
 *   <li>unclean elections
 *   <li>a {@code cleanup.policy} other than {@code none}
 *   <li>a {@code max.message.bytes} below 256
 * </ul>
 *
 * <p>A record that no state machine wrote does not stop a host, which skips it with a warning. Hosts also skip markers
 * and all records of transactions, without waiting for their outcome.
 */
public final class HostStoppedException extends TidemarkException {
    private static final long serialVersionUID = 1L;

    private final long offset;

    HostStoppedException(String text, long offset, @Nullable Throwable cause, boolean outcomeUnknown) {
        super(ErrorCode.INTERNAL, text, cause, outcomeUnknown);
        this.offset = offset;
    }

    /** Returns the offset of the first record that the host did not apply. */
    public long offset() {
        return offset;
    }

    @Override
    public TidemarkException withUnknownOutcome() {
        return new HostStoppedException("outcome unknown, " + getMessage(), offset, getCause(), true);
    }
}
