package io.tidemark.sim;

import io.tidemark.client.NewTopic;
import io.tidemark.log.LogConfig;
import java.time.Duration;
import java.util.SplittableRandom;

/**
 * The cluster and workload parameters that a seed generates.
 *
 * @param brokers the number of brokers
 * @param partitions the number of partitions of the topic under load
 * @param replicationFactor its replication factor
 * @param minIsr its min ISR
 * @param clients the number of client processes, each with producers and a consumer
 * @param sessionTtlMs the session timeout
 * @param replicaLagMs the maximum follower lag
 * @param segmentBytes the segment size
 * @param batchBytes the producer batch size
 * @param valueBytesMax the maximum value size
 * @param lingerMs the producer linger time
 * @param stepMaxNs the maximum scheduling delay of an agent
 * @param latencyMinNs the minimum network latency
 * @param latencyJitterNs the maximum ordinary jitter
 * @param latencyTailPermille the share of packets with tail latency
 * @param latencyTailNs the tail latency
 * @param pieceMaxBytes the maximum packet size; 0 for no splitting
 * @param coordinationNs the typical one-way latency to the coordination service
 * @param sendPauseNs the typical interval between a client's sends
 * @param deliveryMs the delivery timeout
 * @param driftPermille the maximum clock drift (F36)
 * @param fsynced whether the topic's durability is FSYNCED
 * @param rebalanceMs the interval of the leader rebalance
 * @param continues whether brokers continue with acks ALL without the coordination service
 * @param lanes the maximum number of lanes; the actual number varies by broker and restart
 * @param lagRecords the maximum follower lag in records; 0 for no limit
 * @param upgraded whether some processes run a later version (F10)
 * @param hasShortIo whether reads and writes may be short (F17)
 * @param ignoresCase whether the disks are case-insensitive (F23)
 * @param windows whether the disks have the rules of Windows
 * @param lossy whether power may fail on any machine; half of these runs also allow unclean elections
 * @param silenceMs how long a broker may be silent before it is suspected; 0 for no limit
 * @param sizes the broker's buffer sizes
 */
record Parameters(
        int brokers,
        int partitions,
        int replicationFactor,
        int minIsr,
        int clients,
        long sessionTtlMs,
        long replicaLagMs,
        int segmentBytes,
        int batchBytes,
        int valueBytesMax,
        long lingerMs,
        long stepMaxNs,
        long latencyMinNs,
        long latencyJitterNs,
        int latencyTailPermille,
        long latencyTailNs,
        int pieceMaxBytes,
        long coordinationNs,
        long sendPauseNs,
        long deliveryMs,
        int driftPermille,
        boolean fsynced,
        long rebalanceMs,
        boolean continues,
        int lanes,
        int lagRecords,
        boolean upgraded,
        boolean hasShortIo,
        boolean ignoresCase,
        boolean windows,
        boolean lossy,
        int silenceMs,
        Sizes sizes) {
    /** This seed and all later ones run on Windows. Random seeds are far below it. */
    static final long FIRST_WINDOWS_SEED = 1_000_000_000_000L;

    private static final int PIECE_BYTES = 64 * 1024;

    static Parameters of(long seed) {
        SplittableRandom random = new SplittableRandom(seed ^ 0x5eed0003L);
        int brokers = pick(random, 3, 3, 3, 4, 5);
        int replicationFactor = Math.min(brokers, pick(random, 3, 3, 3, 3, 2));
        long sessionTtlMs = pick(random, 1000, 2000, 3000, 6000);
        int segmentBytes = pick(random, 4, 8, 16, 64, 256) * 1024;
        // A separate random stream leaves the other parameters of a seed unchanged.
        boolean hasLargeValues = segmentBytes >= 16 * 1024 && new SplittableRandom(seed ^ 0x5eed000dL).nextInt(3) == 0;
        return new Parameters(
                brokers,
                pick(random, 1, 2, 3, 4),
                replicationFactor,
                Math.min(replicationFactor, pick(random, 2, 2, 2, 1, 3)),
                pick(random, 1, 2, 3),
                sessionTtlMs,
                Math.max(sessionTtlMs, pick(random, 1000, 3000, 10_000)),
                segmentBytes,
                Math.max(pick(random, 1024, 2048, 4096), hasLargeValues ? 8192 : 0),
                Math.max(pick(random, 20, 100, 400), hasLargeValues ? 6000 : 0),
                pick(random, 0, 0, 1, 10),
                pick(random, 2_000, 20_000, 200_000),
                pick(random, 20_000, 200_000, 1_000_000),
                pick(random, 50_000, 500_000, 4_000_000),
                pick(random, 0, 2, 20),
                pick(random, 10, 100, 1500) * 1_000_000L,
                pick(random, 0, 0, 700, 40),
                pick(random, 200_000, 1_000_000, 8_000_000),
                pick(random, 3, 10, 25) * 1_000_000L,
                pick(random, 1500, 5000, 30_000),
                pick(random, 0, 0, 1, 50),
                new SplittableRandom(seed ^ 0x5eed0007L).nextInt(4) % 2 == 0,
                pick(new SplittableRandom(seed ^ 0x5eed0008L), 1000, 2000, 2000, 5000, 5000, 5000, 10_000, 60_000),
                new SplittableRandom(seed ^ 0x5eed0009L).nextInt(4) != 1,
                pick(new SplittableRandom(seed ^ 0x5eed000bL), 1, 1, 2, 3),
                pick(new SplittableRandom(seed ^ 0x5eed000cL), 0, 0, 0, 40),
                new SplittableRandom(seed ^ 0x5eed0064L).nextInt(5) == 0,
                new SplittableRandom(seed ^ 0x5eed0065L).nextInt(6) == 0,
                new SplittableRandom(seed ^ 0x5eed0066L).nextInt(4) == 0,
                seed >= FIRST_WINDOWS_SEED,
                new SplittableRandom(seed ^ 0x5eed000aL).nextInt(8) == 0,
                pick(new SplittableRandom(seed ^ 0x5eed0067L), 0, 0, 0, 0, 0, 0, 0, 0, 200, 500),
                Sizes.of(seed));
    }

    /** The parameters that a scenario can choose besides the sizes of the cluster and topic. */
    record Modes(boolean fsynced, boolean continues, int lanes, int silenceMs, boolean windows) {
        static final Modes DEFAULT = new Modes(false, true, 1, 0, false);
    }

    /** Returns ordinary, fixed parameters. */
    static Parameters plain() {
        return plain(3, 2, 3, 2);
    }

    static Parameters plain(int brokers, int partitions, int replicationFactor, int minIsr) {
        return plain(brokers, partitions, replicationFactor, minIsr, Modes.DEFAULT);
    }

    static Parameters plain(int brokers, int partitions, int replicationFactor, int minIsr, Modes modes) {
        return new Parameters(
                brokers,
                partitions,
                replicationFactor,
                minIsr,
                1,
                3000,
                3000,
                64 * 1024,
                4096,
                100,
                0,
                20_000,
                100_000,
                100_000,
                0,
                1,
                0,
                500_000,
                10_000_000L,
                30_000,
                0,
                modes.fsynced(),
                60_000,
                modes.continues(),
                modes.lanes(),
                0,
                false,
                false,
                false,
                modes.windows(),
                false,
                modes.silenceMs(),
                Sizes.USUAL);
    }

    /** Runs with small buffers also throttle replication, to a rate above that of the clients. */
    long throttleBytes() {
        return sizes.equals(Sizes.USUAL) ? Long.MAX_VALUE : 1000L * (valueBytesMax + 200);
    }

    Duration sessionTtl() {
        return Duration.ofMillis(sessionTtlMs);
    }

    /** In a cluster of five, one broker has a longer limit and one has none. */
    Duration silenceMax(int broker) {
        if (silenceMs == 0 || broker == 5) {
            return LogConfig.FOREVER;
        }
        return Duration.ofMillis(brokers == 5 && broker == 4 ? 2L * silenceMs : silenceMs);
    }

    Duration replicaLagMax() {
        return Duration.ofMillis(replicaLagMs);
    }

    Duration rebalanceInterval() {
        return Duration.ofMillis(rebalanceMs);
    }

    double clockRate(int broker) {
        return 1 + (broker % 3 - 1) * driftPermille / 1000.0;
    }

    int pieceBytes(SplittableRandom random) {
        return pieceMaxBytes == 0 ? PIECE_BYTES : 1 + random.nextInt(pieceMaxBytes);
    }

    private static int pick(SplittableRandom random, int... values) {
        return values[random.nextInt(values.length)];
    }

    NewTopic.Durability durability() {
        return fsynced ? NewTopic.Durability.FSYNCED : NewTopic.Durability.REPLICATED;
    }
}
