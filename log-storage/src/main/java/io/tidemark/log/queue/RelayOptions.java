package io.tidemark.log.queue;

import io.tidemark.log.QueueDestination;
import io.tidemark.log.SetAsideHandler;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** What a {@code RelayBuilder} has collected. {@code attempts} counts only with a {@code handler}. */
public record RelayOptions(
        String name,
        QueueDestination destination,
        int batchMax,
        int workers,
        Duration backoffMin,
        Duration backoffMax,
        int attempts,
        @Nullable SetAsideHandler handler) {}
