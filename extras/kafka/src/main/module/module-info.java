/** A listener for Kafka clients. It has no API. */
open module io.tidemark.kafka {
    requires org.slf4j;
    requires tidemark.replication;
    // For the relocated Kafka classes.
    requires java.management;
    requires static com.github.luben.zstd_jni;
    requires static org.lz4.java;
    requires static org.xerial.snappy;

    provides io.tidemark.broker.internal.ProtocolListenerProvider with
            io.tidemark.kafka.KafkaListenerProvider;
}
