package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.client.internal.SteppedClient;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.GroupRequest.Entry;
import io.tidemark.wire.GroupRequest.Membership;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A process in a {@link MixedGroupWorkload}. It commits all the time, because an acknowledged commit proves that no
 * coordinator may remove it within a session.
 */
abstract class MixedMember extends SimProcess {
    static final String GROUP = "mixed";
    static final Duration SESSION = Duration.ofSeconds(4);
    static final Duration REBALANCE_TIMEOUT = Duration.ofMinutes(5);
    static final byte[] SUBSCRIPTION = ConsumerProtocol.encodeSubscription(List.of(SimClient.TOPIC), 0);
    private static final long POLL_NS = SECOND_NS / 5;

    final MixedGroupWorkload workload;
    final SteppedClient client;

    private CompletableFuture<?> commit = CompletableFuture.completedFuture(true);
    private boolean isAsking;
    private List<TopicPartition> owned = List.of();
    private List<TopicPartition> committed = List.of();
    private Map<SimMachine, Long> certainUntilNs = Map.of();

    MixedMember(MixedGroupWorkload workload, int number) {
        super(
                workload.cluster.world(),
                workload.cluster.clients().get(number % workload.cluster.clientCount()).machine,
                "member" + number);
        this.workload = workload;
        client = startClient(workload.cluster);
        run(POLL_NS, this::tick);
    }

    /** Takes the next step of the member's protocol. */
    abstract void poll();

    abstract void leave();

    /** Completes with whether the coordinator has stored offsets for these partitions. */
    abstract CompletableFuture<Boolean> commit(List<TopicPartition> partitions);

    private void tick() {
        if (!isAsking) {
            poll();
        }
        if (commit.isDone() && !owned.isEmpty()) {
            List<TopicPartition> sent = owned;
            // A session runs on its coordinator's clock, which a fault can make several times too fast.
            Map<SimMachine, Long> untilNs = new HashMap<>();
            workload.cluster
                    .brokers()
                    .forEach(broker -> untilNs.put(broker.machine, clockNs(broker.machine) + SESSION.toNanos() / 2));
            commit = commit(sent).thenAccept(isStored -> {
                if (isStored) {
                    committed = sent;
                    certainUntilNs = untilNs;
                    workload.checkOwners();
                }
            });
        }
        run(POLL_NS, this::tick);
    }

    final List<TopicPartition> owned() {
        return owned;
    }

    final void own(Collection<TopicPartition> partitions) {
        owned = List.copyOf(partitions);
    }

    /** Moves to an assignment, and returns whether it did. Giving partitions up can take several calls. */
    final boolean follow(List<TopicPartition> assignment) {
        boolean isReady = assignment.containsAll(owned) || workload.random.nextInt(10) == 0;
        own(isReady ? assignment : owned);
        return isReady;
    }

    final List<TopicPartition> certainPartitions() {
        return certainUntilNs.entrySet().stream().allMatch(until -> clockNs(until.getKey()) < until.getValue())
                ? owned.stream().filter(committed::contains).toList()
                : List.of();
    }

    private long clockNs(SimMachine host) {
        return host.clockNs(world.scheduler().nowNs());
    }

    /** Sends a request, and loses some of the replies. The member is not polled meanwhile. */
    final void ask(GroupRequest request, Consumer<GroupReply> onReply) {
        isAsking = true;
        var unused = client.group(request)
                .whenComplete((reply, failure) -> run(0, () -> {
                    isAsking = false;
                    boolean isLost = failure != null || workload.random.nextInt(10) == 0;
                    onReply.accept(isLost ? GroupReply.of(ErrorCode.REQUEST_TIMED_OUT, "") : reply);
                }));
    }

    final CompletableFuture<Boolean> commitAs(Membership member, List<TopicPartition> partitions) {
        UUID topicId = workload.cluster.oracle().admin().idOf(SimClient.TOPIC);
        List<GroupOffset> offsets = partitions.stream()
                .map(at -> new GroupOffset(at.topic(), topicId, at.partition(), 0, -1, ""))
                .toList();
        return client.group(new GroupRequest.Commit(GROUP, member, offsets))
                .thenApply(reply -> reply.code() == ErrorCode.NONE);
    }

    static GroupRequest.Join join(String memberId, String instanceId, Entry... subscription) {
        return new GroupRequest.Join(
                GROUP,
                memberId,
                instanceId,
                "",
                (int) SESSION.toMillis(),
                (int) REBALANCE_TIMEOUT.toMillis(),
                ConsumerProtocol.TYPE,
                List.of(subscription));
    }

    final void close() {
        run(0, () -> {
            isAsking = true;
            leave();
            run(POLL_NS, this::kill);
        });
    }

    final void kill() {
        die();
        workload.cluster.network().processDied(this);
    }

    @Override
    public String toString() {
        return getClass().getSimpleName() + " " + name + owned;
    }
}
