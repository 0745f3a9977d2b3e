package io.tidemark.log;

/** A callback that receives record batches. */
@FunctionalInterface
public interface BatchHandler {
    /**
     * Called for each batch in offset order.
     *
     * @param batch a flyweight that is valid during the call only
     */
    void onBatch(RecordBatch batch);
}
