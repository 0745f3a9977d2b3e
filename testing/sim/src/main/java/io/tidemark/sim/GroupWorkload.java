package io.tidemark.sim;

import io.tidemark.client.CommitFailedException;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.TidemarkException;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Runs three workers that are paused and replaced at random, and a client that commits offsets and reads them back.
 * Checks G-01, G-02, G-04 and G-07 until an election declares a loss.
 */
final class GroupWorkload {
    private static final long SECOND_NS = 1_000_000_000L;
    private static final int WORKERS = 3;
    private static final int COMMITS_MAX = 80;
    private static final String PROBE_GROUP = "probe";

    private final SimCluster cluster;
    private final SplittableRandom random;
    private final List<GroupWorker> workers = new ArrayList<>();
    /** By partition, the offset below which the group has processed every record. */
    private final Map<Integer, Long> processed = new TreeMap<>();

    private final List<GroupOffset> acknowledged = new ArrayList<>();
    private int started;
    private int commits;
    private boolean finishing;

    GroupWorkload(SimCluster cluster, long seed) {
        this.cluster = cluster;
        this.random = new SplittableRandom(seed ^ 0x5eed0190L);
    }

    void start() {
        replaceWorkers();
        step();
    }

    void replaceWorkers() {
        workers.forEach(GroupWorker::kill);
        workers.clear();
        for (int i = 0; i < WORKERS; i++) {
            workers.add(newWorker());
        }
    }

    /** Workers share the machines of the other clients, and so their network faults. */
    private GroupWorker newWorker() {
        started++;
        SimMachine machine = cluster.clients().get(started % cluster.clientCount()).machine;
        // One plain worker makes the whole group classic.
        return new GroupWorker(cluster, machine, "worker" + started, this, random.nextInt(4) == 0);
    }

    private void step() {
        if (finishing || commits == COMMITS_MAX) {
            return;
        }
        int index = random.nextInt(WORKERS);
        int fault = random.nextInt(40);
        if (fault == 0) {
            workers.set(index, newWorker()).kill();
        } else if (fault == 1) {
            workers.get(index).pause(random.nextLong(6 * SECOND_NS));
        }
        commitNewOffset();
        var unused = readBack();
        cluster.world().scheduler().after(SECOND_NS / 4, this::step);
    }

    /** Each commit has its own key, because a delayed attempt may overwrite a later commit of the same key. */
    private void commitNewOffset() {
        commits++;
        GroupOffset offset = new GroupOffset(
                SimClient.TOPIC, cluster.oracle().admin().idOf(SimClient.TOPIC), commits, commits, -1, "");
        var unused = ask(new GroupRequest.Commit(PROBE_GROUP, Membership.NONE, List.of(offset)))
                .thenAccept(reply -> {
                    if (reply.code() == ErrorCode.NONE) {
                        acknowledged.add(offset);
                    }
                });
    }

    private CompletableFuture<?> readBack() {
        List<GroupOffset> missing = new ArrayList<>(acknowledged);
        return ask(new GroupRequest.FetchOffsets(PROBE_GROUP)).thenAccept(reply -> {
            missing.removeAll(reply.offsets());
            if (!missing.isEmpty()) {
                violate("G-01", "acknowledged offsets are missing: " + missing + ", code=" + reply.code());
            }
        });
    }

    void onProcessed(String worker, ConsumedRecord record) {
        long end = processed.getOrDefault(record.partition(), 0L);
        if (record.offset() > end) {
            violate(
                    "G-02",
                    worker + " skipped from " + end + " to " + record.offset() + ": partition=" + record.partition());
        }
        processed.put(record.partition(), Math.max(end, record.offset() + 1));
    }

    void onRepeated(String worker, ConsumedRecord record) {
        violate(
                "G-07",
                worker + " went back without a rebalance: partition=" + record.partition() + ", offset="
                        + record.offset());
    }

    void onFailure(String worker, TidemarkException failure) {
        // With the smallest batch limit, members that have yet to expire can make the group too large.
        if (!failure.reason().retriable()
                && !(failure instanceof CommitFailedException)
                && failure.reason() != ErrorCode.GROUP_MAX_SIZE_REACHED) {
            violate("G-04", worker + " failed: " + failure.getMessage());
        }
    }

    boolean isFinishing() {
        return finishing;
    }

    /** Waits until the group has processed and committed everything. Producers must have stopped. */
    void finish() {
        awaitCommits();
        workers.forEach(GroupWorker::kill);
    }

    /** Like {@link #finish}, but the workers continue. */
    void awaitCommits() {
        finishing = true;
        Map<Integer, Long> ends = new TreeMap<>();
        Map<Integer, Long> stored = new TreeMap<>();
        cluster.oracle().models().forEach((partition, model) -> ends.put(partition, model.committedEnd()));
        ends.values().removeIf(end -> end == 0);
        int idleRounds = 0;
        while (!workers.isEmpty() && !cluster.hasDeclaredLoss()) {
            Map<Integer, Long> before = Map.copyOf(processed);
            var done = CompletableFuture.allOf(
                    readBack(),
                    ask(new GroupRequest.FetchOffsets(GroupWorker.GROUP))
                            .thenAccept(reply -> reply.offsets()
                                    .forEach(offset -> stored.put(offset.partition(), offset.offset()))));
            cluster.runFor(SECOND_NS / 2);
            cluster.await(10 * SECOND_NS, done::isDone);
            stored.values().removeIf(offset -> offset == 0);
            if (!done.isCompletedExceptionally() && stored.equals(ends)) {
                if (!processed.equals(ends)) {
                    throw new SimViolation("G-02", "committed=" + stored + ", processed=" + processed);
                }
                break;
            } else if (processed.equals(before) && ++idleRounds > 120) {
                throw new SimViolation(
                        "G-04",
                        "the group does not catch up: ends=" + ends + ", processed=" + processed + ", committed="
                                + stored);
            }
        }
    }

    private CompletableFuture<GroupReply> ask(GroupRequest request) {
        return cluster.clients()
                .get(random.nextInt(cluster.clientCount()))
                .client()
                .group(request);
    }

    private void violate(String invariant, String text) {
        cluster.oracle().repairs().failUnlessLost(new SimViolation(invariant, text));
    }
}
