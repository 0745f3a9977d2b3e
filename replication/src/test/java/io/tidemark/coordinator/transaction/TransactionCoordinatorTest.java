package io.tidemark.coordinator.transaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.tidemark.coordinator.group.GroupFixtures;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.TransactionRef;
import io.tidemark.wire.TransactionRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a Kafka producer is told after its coordinator may have lost records (R35). */
final class TransactionCoordinatorTest {
    private static final String ID = "writer";

    private final FakeIdLog log = new FakeIdLog();
    private int epoch;
    private TransactionCoordinator coordinator = start(-1);

    private record Host(int leaderEpoch, int lossEpoch) implements TransactionHost {
        @Override
        public PartitionId partition() {
            return new PartitionId(new UUID(1, 1), 3);
        }

        @Override
        public long timeMs() {
            return 0;
        }

        @Override
        public String topicName(UUID topicId) {
            return "";
        }

        @Override
        public void writeMarkers(Decision decision) {
            // The tests report the markers themselves.
        }

        @Override
        public void onAborted(String id, String reason) {
            // The tests see an abort in the replies.
        }
    }

    @Test
    void shouldConfirmACommitThatWasInProgress() {
        TransactionRef producer = init(TransactionRef.NONE);
        add(producer);
        end(producer, true);

        loseFrom(log.end);

        assertEquals(ErrorCode.NONE, end(producer, true));
        coordinator.onMarkersCommitted(ID, 0);
        assertEquals(ErrorCode.NONE, end(producer, true));
        assertEquals(ErrorCode.TRANSACTION_ABORTED, add(producer));
        assertEquals(ErrorCode.UNKNOWN_PRODUCER, end(producer, true));
    }

    @Test
    void shouldNotConfirmALostTransactionWithACompletedCommit() {
        TransactionRef producer = init(TransactionRef.NONE);
        add(producer);
        end(producer, true);
        coordinator.onMarkersCommitted(ID, 0);
        coordinator.onTime(1_000);
        long completed = log.end;
        add(producer);

        loseFrom(completed);

        assertEquals(ErrorCode.UNKNOWN_PRODUCER, end(producer, true));
        assertEquals(ErrorCode.NONE, end(producer, false));
        assertEquals(ErrorCode.NONE, add(init(producer)));
    }

    @Test
    void shouldTellALostGrantFromAReplacedProducer() {
        TransactionRef replaced = init(TransactionRef.NONE);
        loseFrom(log.end);
        TransactionRef second = init(TransactionRef.NONE);
        loseFrom(log.end);
        long beforeGrant = log.end;
        TransactionRef latest = init(second);

        loseFrom(beforeGrant);

        assertEquals(ErrorCode.UNKNOWN_TRANSACTIONAL_ID, add(replaced));
        assertEquals(
                ErrorCode.PRODUCER_FENCED,
                ask(new TransactionRequest.Init(ID, replaced, 1000)).code());
        assertContinues(latest);
    }

    @Test
    void shouldLetAProducerContinueWhoseIdIsGone() {
        TransactionRef producer = init(TransactionRef.NONE);

        loseFrom(0);

        assertEquals(
                ErrorCode.UNKNOWN_TRANSACTIONAL_ID,
                ask(new TransactionRequest.End("other", producer, false)).code());
        assertContinues(producer);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldLetAProducerThatSendsNoInitKeepItsId(boolean wasOpen) {
        TransactionRef producer = init(TransactionRef.NONE);
        if (wasOpen) {
            add(producer);
        }
        for (int loss = 1; loss <= 2; loss++) {
            loseFrom(log.end);
            coordinator.onTime(0);
            if (wasOpen || loss > 1) {
                coordinator.onMarkersCommitted(ID, 0);
            }

            // A repeated request must not begin a transaction that lacks the earlier records.
            assertEquals(ErrorCode.TRANSACTION_ABORTED, add(producer));
            assertEquals(ErrorCode.TRANSACTION_ABORTED, add(producer));
            assertEquals(ErrorCode.NONE, end(producer, false));
            assertEquals(ErrorCode.NONE, add(producer));
            TransactionRef open = ask(new TransactionRequest.DescribeTransaction(ID))
                    .transaction()
                    .ref();
            assertEquals(producer, open.withNumber(TransactionRef.ANY));
            assertEquals(loss, open.number() >> 20);
        }
        assertEquals(ErrorCode.NONE, end(producer, true));
    }

    @Test
    void shouldPreferASuccessorWhoseEpochWasLostToAProducerThatHasResumed() {
        TransactionRef replaced = init(TransactionRef.NONE);
        long beforeGrant = log.end;
        TransactionRef successor = init(TransactionRef.NONE);
        loseFrom(beforeGrant);
        end(replaced, false);
        assertEquals(ErrorCode.NONE, add(replaced));
        end(replaced, true);
        coordinator.onMarkersCommitted(ID, 0);

        assertContinues(successor);
        assertEquals(ErrorCode.UNKNOWN_TRANSACTIONAL_ID, add(replaced));
    }

    // The resumed record expires, and the grant of the next producer id is lost. Both ids have the same counter.
    @Test
    void shouldRecognizeALostProducerIdThatFollowedAResumedOne() {
        TransactionRef resumed = init(TransactionRef.NONE);
        loseFrom(log.end);
        end(resumed, false);
        long successorId = new ProducerIds(new Host(epoch, epoch)).next(ID);

        loseFrom(log.end);

        assertContinues(new TransactionRef(successorId, (short) 0, TransactionRef.ANY));
    }

    private void assertContinues(TransactionRef producer) {
        assertEquals(ErrorCode.UNKNOWN_PRODUCER, add(producer));
        assertEquals(ErrorCode.NONE, end(producer, false));
        TransactionRef next = init(producer);
        assertNotEquals(producer.producerId(), next.producerId());
        assertEquals(ErrorCode.NONE, add(next));
    }

    private TransactionCoordinator start(int lossEpoch) {
        var started = new TransactionCoordinator(
                GroupFixtures.settings(Long.MAX_VALUE, 0, 1 << 20), log, new Host(epoch, lossEpoch));
        log.entries.forEach((offset, entry) -> started.replay(entry, offset));
        started.start(0);
        return started;
    }

    private void loseFrom(long offset) {
        log.entries.tailMap(offset).clear();
        log.end = offset;
        coordinator = start(++epoch);
    }

    private TransactionRef init(TransactionRef claimed) {
        return ask(new TransactionRequest.Init(ID, claimed, 60_000))
                .transaction()
                .ref()
                .withNumber(TransactionRef.ANY);
    }

    private ErrorCode add(TransactionRef producer) {
        return ask(new TransactionRequest.Add(ID, producer, List.of(), "group")).code();
    }

    private ErrorCode end(TransactionRef producer, boolean commits) {
        return ask(new TransactionRequest.End(ID, producer, commits)).code();
    }

    private GroupReply ask(TransactionRequest request) {
        List<GroupReply> replies = new ArrayList<>();
        coordinator.handle(request, replies::add, 0);
        return replies.get(0);
    }
}
