package io.tidemark.metrics.internal;

import org.jspecify.annotations.Nullable;

/** The records and bytes of one lane, or of one topic in it. The lane writes, and any thread reads. */
public final class Traffic {
    private final @Nullable Traffic total;
    private final Counter recordsIn = new Counter();
    private final Counter bytesIn = new Counter();
    private final Counter recordsOut = new Counter();
    private final Counter bytesOut = new Counter();
    private final Counter replicationIn;
    private final Counter replicationOut;

    /** The counts of producers' and consumers' traffic at one time. */
    public record Counts(long recordsIn, long bytesIn, long recordsOut, long bytesOut) {
        public static final Counts NONE = new Counts(0, 0, 0, 0);

        public Counts plus(Counts other) {
            return new Counts(
                    recordsIn + other.recordsIn,
                    bytesIn + other.bytesIn,
                    recordsOut + other.recordsOut,
                    bytesOut + other.bytesOut);
        }
    }

    /** Creates a lane's total. */
    public Traffic() {
        total = null;
        replicationIn = new Counter();
        replicationOut = new Counter();
    }

    /** Creates a topic's part of a total. Replication is counted only in the total. */
    public Traffic(Traffic total) {
        this.total = total;
        replicationIn = total.replicationIn;
        replicationOut = total.replicationOut;
    }

    public void onProduced(long records, long bytes) {
        recordsIn.add(records);
        bytesIn.add(bytes);
        if (total != null) {
            total.onProduced(records, bytes);
        }
    }

    public void onConsumed(long records, long bytes) {
        recordsOut.add(records);
        bytesOut.add(bytes);
        if (total != null) {
            total.onConsumed(records, bytes);
        }
    }

    public void onFetchedFromLeader(long bytes) {
        replicationIn.add(bytes);
    }

    public void onSentToFollower(long bytes) {
        replicationOut.add(bytes);
    }

    public Counts counts() {
        return new Counts(recordsIn.get(), bytesIn.get(), recordsOut.get(), bytesOut.get());
    }

    public void addAsTotal(SnapshotBuilder snapshot) {
        snapshot.add(MetricName.RECORDS_IN, recordsIn.get());
        snapshot.add(MetricName.BYTES_IN, bytesIn.get());
        snapshot.add(MetricName.RECORDS_OUT, recordsOut.get());
        snapshot.add(MetricName.BYTES_OUT, bytesOut.get());
        snapshot.add(MetricName.REPLICATION_BYTES_IN, replicationIn.get());
        snapshot.add(MetricName.REPLICATION_BYTES_OUT, replicationOut.get());
    }

    public void addAsTopic(SnapshotBuilder snapshot, String topic) {
        snapshot.add(MetricName.TOPIC_RECORDS_IN, recordsIn.get(), topic);
        snapshot.add(MetricName.TOPIC_BYTES_IN, bytesIn.get(), topic);
        snapshot.add(MetricName.TOPIC_RECORDS_OUT, recordsOut.get(), topic);
        snapshot.add(MetricName.TOPIC_BYTES_OUT, bytesOut.get(), topic);
    }
}
