package io.tidemark.log;

import java.time.Duration;
import java.util.Optional;

/**
 * The state of one destination of a {@link LogQueue}. Counts and failures begin at the open.
 *
 * @param isRunning whether a relay has been started for it. A destination without one keeps its messages too
 * @param backlog the number of messages that it has yet to get
 * @param age how long ago the oldest of them was added, by the wall clock. Empty if there is none, or it is corrupt
 * @param isFailing whether a failed attempt is being repeated
 * @param lastFailure the latest error of the destination or of the log, also after it has passed
 * @param setAside the number of messages that were {@linkplain RelayBuilder#setAside set aside}
 * @param lost the number of messages that it has passed without getting them, because they were {@linkplain
 *     LogQueue.Builder#dropOldest dropped} or a {@linkplain Log#salvage salvage} had removed them
 */
public record DestinationStatus(
        boolean isRunning,
        long backlog,
        Optional<Duration> age,
        boolean isFailing,
        Optional<Throwable> lastFailure,
        long setAside,
        long lost) {}
