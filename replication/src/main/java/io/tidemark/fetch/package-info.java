/**
 * Replica fetches and consumer reads. Internal: not part of the API.
 *
 * <p>On a leader, {@link io.tidemark.fetch.FetchService} serves followers and {@link io.tidemark.fetch.ConsumeService}
 * serves consumers. On a follower, {@link io.tidemark.fetch.FollowerFetcher} passes results to a {@link
 * io.tidemark.fetch.ReplicaSink}. The lane's thread owns all state.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.fetch;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
