package io.tidemark.client.internal.admin;

import io.tidemark.client.AuthorizationException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TransactionDescription;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.CoordinatorRoute;
import io.tidemark.client.internal.agent.GroupCall;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupsTopic;
import io.tidemark.wire.TransactionRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/** One admin call for transactions. Its requests share a deadline. */
final class TransactionAdmin {
    private final ClientAgent.Context context;
    private final long deadlineNs;

    TransactionAdmin(ClientAgent.Context context, long deadlineNs) {
        this.context = context;
        this.deadlineNs = deadlineNs;
    }

    List<TransactionDescription> list() {
        final CoordinatorRoute route = new CoordinatorRoute(context);
        return IntStream.range(0, GroupsTopic.PARTITIONS)
                .mapToObj(partition -> ask(new TransactionRequest.ListTransactions(partition), route))
                .flatMap(reply -> reply.transactions().stream().map(transaction -> describe(transaction, reply)))
                .sorted(Comparator.comparing(TransactionDescription::transactionalId))
                .toList();
    }

    TransactionDescription describe(String id) {
        final GroupReply reply = ask(new TransactionRequest.DescribeTransaction(id), new CoordinatorRoute(context));
        return describe(reply.transaction(), reply);
    }

    void abort(String id) {
        final CoordinatorRoute route = new CoordinatorRoute(context);
        // Reading first finds the coordinator, so that only the abort itself can have an unknown outcome.
        ask(new TransactionRequest.DescribeTransaction(id), route);
        try {
            ask(new TransactionRequest.Abort(id), route);
        } catch (TidemarkException failure) {
            throw failure.retriable() ? failure.withUnknownOutcome() : failure;
        }
    }

    private static TransactionDescription describe(GroupReply.Transaction transaction, GroupReply reply) {
        return new TransactionDescription(
                transaction.id(),
                transaction.state(),
                transaction.ref().producerId(),
                transaction.ref().epoch(),
                Duration.ofMillis(transaction.timeoutMs()),
                transaction.startedAtMs() < 0 ? null : Instant.ofEpochMilli(transaction.startedAtMs()),
                reply.coordinator().brokerId(),
                reply.offsets().stream()
                        .filter(at -> !at.topic().isEmpty())
                        .map(at -> new TopicPartition(at.topic(), at.partition()))
                        .toList());
    }

    private GroupReply ask(TransactionRequest request, CoordinatorRoute route) {
        Objects.requireNonNull(request.id(), "transactionalId");
        final GroupReply reply = context.agent().ask(new GroupCall(request, route, deadlineNs));
        if (reply.code() == ErrorCode.AUTHORIZATION_FAILED) {
            throw new AuthorizationException(reply.message());
        }
        if (reply.code() != ErrorCode.NONE) {
            throw new TidemarkException(reply.code(), reply.message(), null);
        }
        return reply;
    }
}
