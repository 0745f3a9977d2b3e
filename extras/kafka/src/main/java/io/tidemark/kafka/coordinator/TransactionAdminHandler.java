package io.tidemark.kafka.coordinator;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ItemSteps;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.message.KafkaErrors;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.TransactionRequest;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TopicData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves ListTransactions and DescribeTransactions. */
public final class TransactionAdminHandler {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionAdminHandler.class);

    private static final Set<String> IDLE_STATES = Set.of("Empty", "CompleteCommit", "CompleteAbort");
    private static final Set<String> STATES = Set.of(
            "Empty",
            "Ongoing",
            "PrepareCommit",
            "PrepareAbort",
            "CompleteCommit",
            "CompleteAbort",
            "Dead",
            "PrepareEpochFence");

    /** Once a request holds this much, its remaining ids get an error after which clients ask for them again. */
    private static final int HELD_BYTES_MAX = 4 << 20;

    /** The heap of a listed id, without its characters. */
    private static final int LISTED_BYTES = 160;

    private static final int LIST_BYTES_MIN = 12 << 20;
    private static final int MEMORY_PER_LIST_BYTE = 16;

    private final BrokerView broker;
    private final GroupRouter router;
    private long longLists;

    public TransactionAdminHandler(BrokerView broker, GroupRouter router) {
        this.broker = broker;
        this.router = router;
    }

    public void list(ListTransactionsRequestData request, KafkaCall call) {
        ListTransactionsResponseData response = new ListTransactionsResponseData()
                .setUnknownStateFilters(request.stateFilters().stream()
                        .filter(state -> !STATES.contains(state))
                        .toList());
        Set<String> states = new HashSet<>(request.stateFilters());
        Set<Long> producerIds = new HashSet<>(request.producerIdFilters());
        long startedBeforeMs = broker.timeMs() - request.durationFilter();
        Predicate<GroupReply.Transaction> isWanted = each -> (states.isEmpty() || states.contains(each.state()))
                && (producerIds.isEmpty() || producerIds.contains(each.ref().producerId()))
                && (request.durationFilter() < 0 || (each.startedAtMs() >= 0 && each.startedAtMs() < startedBeforeMs));
        boolean onlyOpen =
                request.durationFilter() >= 0 || (!states.isEmpty() && Collections.disjoint(states, IDLE_STATES));
        new Listing(call, response, onlyOpen, isWanted).nextPartition();
    }

    /** Reads the ids of the led partitions page by page, and keeps the wanted ones. */
    private final class Listing {
        private final KafkaCall call;
        private final ListTransactionsResponseData response;
        private final boolean onlyOpen;
        private final Predicate<GroupReply.Transaction> isWanted;
        private final Iterator<Integer> partitions = router.ledPartitions().iterator();
        /** An id that changes can be on several pages. */
        private final Map<String, ListTransactionsResponseData.TransactionState> listed = new LinkedHashMap<>();

        Listing(
                KafkaCall call,
                ListTransactionsResponseData response,
                boolean onlyOpen,
                Predicate<GroupReply.Transaction> isWanted) {
            this.call = call;
            this.response = response;
            this.onlyOpen = onlyOpen;
            this.isWanted = isWanted;
        }

        void nextPartition() {
            if (partitions.hasNext()) {
                read(partitions.next(), TransactionRequest.ListTransactions.FIRST_PAGE);
            } else {
                call.reply(response.setTransactionStates(List.copyOf(listed.values())));
            }
        }

        private void read(int partition, long page) {
            router.send(call, new TransactionRequest.ListTransactions(partition, onlyOpen, page), reply -> {
                reply.transactions().stream().filter(isWanted).forEach(this::add);
                if (reply.code() != ErrorCode.NONE) {
                    // The only error after which clients ask again.
                    call.reply(response.setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code()));
                } else if (!onlyOpen && call.heapBytes() > listBytesMax()) {
                    warnOfLongList(listed.size());
                    call.reply(response.setErrorCode(Errors.POLICY_VIOLATION.code()));
                } else if (reply.nextPage() >= 0) {
                    read(partition, reply.nextPage());
                } else {
                    nextPartition();
                }
            });
        }

        private void add(GroupReply.Transaction transaction) {
            call.retain(LISTED_BYTES + (long) transaction.id().length());
            listed.put(
                    transaction.id(),
                    new ListTransactionsResponseData.TransactionState()
                            .setTransactionalId(transaction.id())
                            .setProducerId(transaction.ref().producerId())
                            .setTransactionState(transaction.state()));
        }
    }

    private long listBytesMax() {
        return Math.max(LIST_BYTES_MIN, broker.config().memoryBytes() / MEMORY_PER_LIST_BYTE);
    }

    /** Kafka's reply has no text. */
    private void warnOfLongList(int ids) {
        if (Long.bitCount(++longLists) == 1) {
            LOG.warn(
                    "Rejecting a Kafka client's list of transactional ids, which is too long for one reply:"
                            + " listed={}, times={};"
                            + " filter it by state or producer id, or run tidemark transaction list",
                    ids,
                    longLists);
        }
    }

    public void describe(DescribeTransactionsRequestData request, KafkaCall call) {
        long heldBytesMax = call.heapBytes() + HELD_BYTES_MAX;
        ItemSteps.<String, TransactionState>run(
                new LinkedHashSet<>(request.transactionalIds()),
                (id, done) -> {
                    if (call.heapBytes() > heldBytesMax) {
                        done.accept(describe(id, GroupReply.of(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "")));
                        return;
                    }
                    router.send(call, new TransactionRequest.DescribeTransaction(id), reply -> {
                        call.retain(reply.estimatedBytes());
                        done.accept(describe(id, reply));
                    });
                },
                results -> call.reply(new DescribeTransactionsResponseData().setTransactionStates(results)));
    }

    private static TransactionState describe(String id, GroupReply reply) {
        TransactionState result = new TransactionState().setTransactionalId(id);
        if (reply.code() != ErrorCode.NONE) {
            Errors error = reply.code() == ErrorCode.UNKNOWN_TRANSACTIONAL_ID
                    ? Errors.TRANSACTIONAL_ID_NOT_FOUND
                    : KafkaErrors.ofTransaction(reply.code(), true);
            // Clients do not retry after COORDINATOR_NOT_AVAILABLE here.
            return result.setErrorCode(
                    (error == Errors.COORDINATOR_NOT_AVAILABLE ? Errors.NOT_COORDINATOR : error).code());
        }
        for (GroupOffset at : reply.offsets()) {
            if (!at.topic().isEmpty()) {
                if (result.topics().find(at.topic()) == null) {
                    result.topics().add(new TopicData().setTopic(at.topic()));
                }
                result.topics().find(at.topic()).partitions().add(at.partition());
            }
        }
        GroupReply.Transaction transaction = reply.transaction();
        return result.setTransactionState(transaction.state())
                .setTransactionTimeoutMs(transaction.timeoutMs())
                .setTransactionStartTimeMs(transaction.startedAtMs())
                .setProducerId(transaction.ref().producerId())
                .setProducerEpoch(transaction.ref().epoch());
    }
}
