/** A segmented, memory-mapped commit log on one disk, in the batch format of Kafka. */
@SuppressWarnings("module") // The targets of the qualified export are built later.
module io.tidemark.log {
    requires transitive org.agrona;
    requires static transitive org.jspecify;
    requires static com.github.luben.zstd_jni;
    requires static org.lz4.java;
    requires static org.xerial.snappy;

    exports io.tidemark.log;
    exports io.tidemark.log.io;
    exports io.tidemark.log.thread to
            io.tidemark.kafka,
            io.tidemark.micrometer,
            io.tidemark.spring,
            io.tidemark.statemachine,
            tidemark.replication;
}
