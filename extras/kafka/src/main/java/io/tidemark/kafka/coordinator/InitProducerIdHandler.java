package io.tidemark.kafka.coordinator;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ApiHandler;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.message.KafkaErrors;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.TransactionRef;
import io.tidemark.wire.TransactionRequest;
import io.tidemark.wire.sbe.InitProducerIdReplyDecoder;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Serves InitProducerId. As in Kafka, a producer without a transactional id gets a new id even if it names one. */
public final class InitProducerIdHandler implements ApiHandler<InitProducerIdRequestData> {
    private static final int FENCED_SINCE = 4;

    private final BrokerView broker;
    private final TransactionRouter transactions;

    public InitProducerIdHandler(BrokerView broker, TransactionRouter transactions) {
        this.transactions = transactions;
        this.broker = broker;
    }

    @Override
    public void handle(InitProducerIdRequestData request, KafkaCall call) {
        if (request.transactionalId() != null) {
            TransactionRef previous = TransactionRouter.producer(request.producerId(), request.producerEpoch());
            transactions.init(
                    call,
                    new TransactionRequest.Init(request.transactionalId(), previous, request.transactionTimeoutMs()),
                    reply -> call.reply(
                            reply.code() == ErrorCode.NONE
                                    ? new InitProducerIdResponseData()
                                            .setProducerId(
                                                    reply.transaction().ref().producerId())
                                            .setProducerEpoch(
                                                    reply.transaction().ref().epoch())
                                    : failure(errorOf(reply, call))));
            return;
        }
        broker.writer().initProducerIdRequest().previousProducerId(-1).previousEpoch((short) -1);
        call.session().send(0, broker.writer(), frame -> {
            InitProducerIdReplyDecoder reply =
                    broker.reader().initProducerIdReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
            if (reply.code() == ErrorCode.NONE.code()) {
                call.reply(new InitProducerIdResponseData()
                        .setProducerId(reply.producerId())
                        .setProducerEpoch(reply.producerEpoch()));
            } else {
                // Producers retry after this error.
                call.reply(failure(Errors.COORDINATOR_LOAD_IN_PROGRESS));
            }
        });
    }

    /** A producer waits if there is no room for its id, because any other error would be fatal. */
    private static Errors errorOf(GroupReply reply, KafkaCall call) {
        return reply.isCoordinatorFull()
                ? Errors.COORDINATOR_NOT_AVAILABLE
                : KafkaErrors.ofTransaction(reply.code(), call.version() >= FENCED_SINCE);
    }

    private static InitProducerIdResponseData failure(Errors error) {
        return new InitProducerIdResponseData().setErrorCode(error.code()).setProducerEpoch((short) -1);
    }
}
