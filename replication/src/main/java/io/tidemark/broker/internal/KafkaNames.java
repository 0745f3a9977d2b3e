package io.tidemark.broker.internal;

import java.util.List;

/** Kafka's names for broker keys with the same meaning. */
public final class KafkaNames {
    /** Each row has an own key, then Kafka's names in order of precedence. */
    public static final List<List<String>> ROWS =
            """
            advertised.host               advertised.host.name
            batch.bytes.max               message.max.bytes
            broker.id                     node.id
            cleaner.memory.bytes          log.cleaner.dedupe.buffer.size
            cleanup.policy                log.cleanup.policy
            coordination                  zookeeper.connect
            data.directory                log.dirs log.dir
            delete.retention.ms           log.cleaner.delete.retention.ms
            flush.interval.ms             log.flush.interval.ms log.flush.scheduler.interval.ms
            host                          host.name
            index.interval.bytes          log.index.interval.bytes
            leader.imbalance.percent      leader.imbalance.per.broker.percentage
            leader.rebalance.interval.ms  leader.imbalance.check.interval.seconds
            max.compaction.lag.ms         log.cleaner.max.compaction.lag.ms
            min.cleanable.dirty.ratio     log.cleaner.min.cleanable.ratio
            min.compaction.lag.ms         log.cleaner.min.compaction.lag.ms
            min.isr                       min.insync.replicas
            offsets.retention.ms          offsets.retention.minutes
            rack                          broker.rack
            recovery.threads              num.recovery.threads.per.data.dir
            replica.lag.max.ms            replica.lag.time.max.ms
            replica.lag.max.records       replica.lag.max.messages
            retention.bytes               log.retention.bytes
            retention.ms                  log.retention.ms log.retention.minutes log.retention.hours
            segment.bytes                 log.segment.bytes
            segment.ms                    log.roll.ms log.roll.hours
            session.ttl.ms                zookeeper.session.timeout.ms broker.session.timeout.ms
            timestamp.type                log.message.timestamp.type
            """.lines().map(row -> List.of(row.split(" +", -1))).toList();

    private KafkaNames() {}
}
