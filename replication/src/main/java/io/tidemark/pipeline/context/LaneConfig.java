package io.tidemark.pipeline.context;

import io.tidemark.fetch.FetchConfig;
import io.tidemark.partition.LagLimit;

/**
 * The settings of a lane.
 *
 * @param lane the lane's index in its broker; lane 0 listens for all lanes
 * @param port the port to bind, or 0 for any free port
 * @param batchBytesMax the size of the largest batch that the logs accept, which the handshake reports
 */
public record LaneConfig(
        int brokerId,
        int lane,
        String host,
        int port,
        LagLimit lag,
        LaneLimits limits,
        FetchConfig fetch,
        int batchBytesMax) {
    public LaneConfig {
        if (brokerId < 0 || lane < 0 || port < 0 || port > 65535) {
            throw new IllegalArgumentException("bad lane settings: brokerId=" + brokerId + ", lane=" + lane + ", port="
                    + port
                    + "; ids must not be negative, and the port must be 0 to 65535");
        }
    }
}
