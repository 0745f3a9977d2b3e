/** A segmented, memory-mapped commit log on one disk, in the batch format of Kafka. */
@SuppressWarnings("module") // The backup is compiled later.
module io.tidemark.log {
    requires transitive org.agrona;
    requires jdk.unsupported;
    requires static transitive org.jspecify;
    requires static org.jetbrains.annotations;
    requires static com.github.luben.zstd_jni;
    requires static org.lz4.java;
    requires static org.xerial.snappy;

    exports io.tidemark.log;
    exports io.tidemark.log.io;
    // Not API. Tidemark's other jars use these, also from the class path.
    exports io.tidemark.log.io.retry;
    exports io.tidemark.log.memory;
    exports io.tidemark.log.replica;
    exports io.tidemark.log.replica.shared;
    exports io.tidemark.log.retention;
    exports io.tidemark.log.setting;
    exports io.tidemark.log.thread;
    exports io.tidemark.log.archive.upload to
            io.tidemark.backup;
    exports io.tidemark.log.codec to
            io.tidemark.backup;
    exports io.tidemark.log.format to
            io.tidemark.backup;
    exports io.tidemark.log.io.internal to
            io.tidemark.backup;

    uses io.tidemark.log.io.ObjectStore.Provider;
}
