package io.tidemark.conductor.cluster;

import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.Role;

/** Encodes the Hello for the connections that the conductor opens. */
public final class Handshakes {
    private final int brokerId;
    private long incarnation = -1;
    private String clusterId = "";

    public Handshakes(int brokerId) {
        this.brokerId = brokerId;
    }

    public int brokerId() {
        return brokerId;
    }

    public void registered(long newIncarnation, String newClusterId) {
        incarnation = newIncarnation;
        clusterId = newClusterId;
    }

    /** Returns the last registered incarnation, or -1 before the first. */
    public long incarnation() {
        return incarnation;
    }

    /** Encodes a Hello for lane 0, which serves control connections. The epoch is -1 except for a controller. */
    public void encode(MessageWriter writer, Role role, long controllerEpoch) {
        writer.hello()
                .protocolVersion(FrameDescriptor.PROTOCOL_VERSION)
                .role((short) role.code())
                .lane(0)
                .brokerId(brokerId)
                .incarnation(incarnation)
                .controllerEpoch(controllerEpoch)
                .clusterId(clusterId);
    }
}
