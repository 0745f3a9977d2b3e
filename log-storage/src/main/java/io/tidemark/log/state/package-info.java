/**
 * The state that the parts of one open log share. Each piece has one owner, which changes it only through its own
 * methods: {@link io.tidemark.log.state.LogStatus} (open, failed or closed), {@link io.tidemark.log.state.LogSegments}
 * (segments, offsets and epochs), {@link io.tidemark.log.state.FlushPoint} (the flushed offset), {@link
 * io.tidemark.log.state.LogSettings} and {@link io.tidemark.log.state.CleanerProgress}.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.state;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
