package io.tidemark.coordination.etcd;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.spi.CallbackExecutor;
import io.tidemark.coordination.spi.ClientLoop;
import io.tidemark.coordination.spi.PendingCalls;
import java.util.function.Consumer;

/** State shared by the components of one client. Thread-safe, except for the revision. */
final class EtcdContext {
    private final EtcdAddress address;
    private final EtcdKeys keys;
    private final CoordinationConfig config;
    private final CallbackExecutor callbacks;
    private final ClientLoop loop;
    private final PendingCalls calls;
    /** The highest revision observed; no read may return older state. Confined to the loop. */
    private long revisionSeen;

    EtcdContext(EtcdAddress address, CoordinationConfig config, Consumer<Throwable> onFault) {
        this.address = address;
        this.keys = new EtcdKeys(address.prefix());
        this.config = config;
        this.callbacks = new CallbackExecutor(config);
        this.loop = new ClientLoop(config.clientName() + "-etcd", onFault);
        this.calls = new PendingCalls(loop, callbacks, config, "etcd", address.servers());
    }

    EtcdAddress address() {
        return address;
    }

    EtcdKeys keys() {
        return keys;
    }

    CoordinationConfig config() {
        return config;
    }

    CallbackExecutor callbacks() {
        return callbacks;
    }

    PendingCalls calls() {
        return calls;
    }

    ClientLoop loop() {
        return loop;
    }

    long nowNs() {
        return config.nanoClock().getAsLong();
    }

    long timeoutNs() {
        return config.operationTimeout().toNanos();
    }

    long revisionSeen() {
        return revisionSeen;
    }

    void observeRevision(long revision) {
        revisionSeen = Math.max(revisionSeen, revision);
    }
}
