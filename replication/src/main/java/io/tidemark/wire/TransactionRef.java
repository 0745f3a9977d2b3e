package io.tidemark.wire;

import io.tidemark.wire.sbe.MarkerRequestEncoder;
import java.util.UUID;
import org.jetbrains.annotations.ApiStatus;

/**
 * Names one transaction of a producer.
 *
 * @param number counts the transactions of the producer id from 1; {@link #ANY} from a Kafka client, which has none
 */
@ApiStatus.Internal
public record TransactionRef(long producerId, short epoch, int number) {
    public static final int ANY = -1;
    public static final TransactionRef NONE = new TransactionRef(-1, (short) -1, ANY);

    public boolean isNone() {
        return producerId < 0;
    }

    public TransactionRef withNumber(int value) {
        return new TransactionRef(producerId, epoch, value);
    }

    /**
     * Encodes the request for this transaction's marker.
     *
     * @param hangingOffset -1, or the first offset of a transaction without a coordinator, which is then aborted
     */
    public MarkerRequestEncoder encodeMarker(
            MessageWriter writer, UUID topicId, int partition, boolean commits, long hangingOffset) {
        return writer.markerRequest()
                .topicIdHigh(topicId.getMostSignificantBits())
                .topicIdLow(topicId.getLeastSignificantBits())
                .partition(partition)
                .producerId(producerId)
                .producerEpoch(epoch)
                .transactionNumber(number)
                .commits((short) (commits ? 1 : 0))
                .hangingOffset(hangingOffset);
    }
}
