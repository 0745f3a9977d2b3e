package io.tidemark.metadata.move;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Txn;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.MoveRecord;
import io.tidemark.metadata.StoreMarker;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/** The points at which a {@link LiveMove} waits for the brokers. */
record BrokerWaits(Store source, Store target, String operation) {
    private static final int POLL_MS = 50;

    /** Longer than a broker needs to find that it cannot reach the target, and to give the reason. */
    private static final int JOIN_POLLS = 20_000 / POLL_MS;

    private static final int LEAVE_POLL_MS = 250;
    private static final int LEAVE_POLLS = 60_000 / LEAVE_POLL_MS;

    /** Completes when every registered broker has reported in the record that it reaches the target. */
    CompletableFuture<Boolean> checked() {
        return await(
                JOIN_POLLS,
                move -> source.registrations()
                        .thenApply(all -> ids(all, entry -> !move.checked().contains(id(entry)))));
    }

    /** Completes when both stores have identical registrations. */
    CompletableFuture<Boolean> joined() {
        return await(
                JOIN_POLLS,
                move -> source.registrations()
                        .thenCompose(all -> target.registrations().thenApply(joined -> {
                            List<Integer> missing = ids(all, entry -> !contains(joined, entry));
                            return missing.isEmpty() ? ids(joined, entry -> !contains(all, entry)) : missing;
                        })));
    }

    private CompletableFuture<Boolean> await(
            int polls, Function<MoveRecord, CompletableFuture<List<Integer>>> awaited) {
        return MoveSteps.record(source)
                .thenCompose(last -> awaited.apply(requireActive(last)))
                .thenCompose(brokers -> {
                    if (brokers.isEmpty()) {
                        return completedFuture(true);
                    }
                    if (polls == 0) {
                        throw new MoveFailure("brokers " + brokers + " did not reach " + target + " in time; see their"
                                + " logs, and run the command again");
                    }
                    return source.pause(POLL_MS).thenCompose(done -> await(polls - 1, awaited));
                });
    }

    private MoveRecord requireActive(Optional<MoveRecord> last) {
        return last.filter(move ->
                        move.operation().equals(operation) && !move.phase().isFinal())
                .orElseThrow(() -> new MoveFailure("another command has replaced this move: store=" + source));
    }

    /**
     * Waits until the source has no registrations, and then gives their directory a value, so that no broker of any
     * release can create one. Yields the brokers that remain at the timeout.
     */
    CompletableFuture<List<Integer>> left(String committed) {
        return left(committed, LEAVE_POLLS);
    }

    private CompletableFuture<List<Integer>> left(String committed, int polls) {
        return source.get(MetadataKeys.CLUSTER_ID).thenCompose(id -> {
            if (StoreMarker.of(id)
                    .filter(marker -> marker.operation().equals(committed))
                    .isEmpty()) {
                // The cluster is moving back already.
                return completedFuture(List.of());
            }
            return source.registrations().thenCompose(all -> {
                if (all.isEmpty()) {
                    Txn.Builder fence = Txn.builder()
                            .check(MetadataKeys.CLUSTER_ID, id.orElseThrow().version())
                            .create(MetadataKeys.BROKER_IDS, id.orElseThrow().value());
                    return source.tryCommit(fence).thenApply(result -> List.of());
                }
                return polls == 0
                        ? completedFuture(ids(all, entry -> true))
                        : source.pause(LEAVE_POLL_MS).thenCompose(done -> left(committed, polls - 1));
            });
        });
    }

    private static boolean contains(List<Entry> entries, Entry wanted) {
        return entries.stream()
                .anyMatch(entry -> entry.key().equals(wanted.key()) && Arrays.equals(entry.value(), wanted.value()));
    }

    private static List<Integer> ids(List<Entry> registrations, Predicate<Entry> filter) {
        return registrations.stream()
                .filter(entry -> id(entry) >= 0 && filter.test(entry))
                .map(BrokerWaits::id)
                .toList();
    }

    private static int id(Entry registration) {
        return MetadataKeys.brokerOf(registration.key()).orElse(-1);
    }
}
