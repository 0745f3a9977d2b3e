package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.broker.internal.DiskCalls;
import io.tidemark.broker.internal.MemoryDefaults;
import io.tidemark.broker.internal.MemoryShare;
import io.tidemark.conductor.session.StoreOpener;
import io.tidemark.fetch.FetchConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.thread.Runner;
import io.tidemark.pipeline.context.LaneLimits;
import io.tidemark.security.internal.BrokerSecurity;
import io.tidemark.security.internal.LoginSource;
import io.tidemark.transport.ConnectionQuota;
import io.tidemark.transport.InboundLimits;
import io.tidemark.transport.LoginTransport;
import io.tidemark.transport.NettyTransport;
import io.tidemark.transport.ReplyMemory;
import io.tidemark.transport.RequestMemory;
import io.tidemark.transport.TransportFactory;
import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;

/** The broker's only source of threads, system clocks and randomness. All other classes have them injected. */
final class SystemDependencies {
    private SystemDependencies() {}

    static NanoClock nanoClock() {
        return SystemNanoClock.INSTANCE;
    }

    static EpochClock epochClock() {
        return SystemEpochClock.INSTANCE;
    }

    /** Returns a generator strong enough for ids that must not collide. */
    static RandomGenerator random() {
        return new SecureRandom();
    }

    /** Returns the real clocks, network and file system. */
    static BrokerAgents.Dependencies ofBroker(
            BrokerConfig config, BrokerSecurity security, InboundLimits limits, StoreOpener stores, DiskCalls disk) {
        return new BrokerAgents.Dependencies(
                nanoClock(),
                epochClock(),
                random(),
                withLogin(NettyTransport.factory(limits, security.tls()), config, security),
                (directory, storeConfig) -> LogStore.open(directory, storeConfig, disk, epochClock(), nanoClock()),
                disk,
                LaneLimits.defaults(),
                FetchConfig.defaults(),
                security,
                stores);
    }

    /** Makes outbound connections log in as the broker, if it has a login. */
    static TransportFactory withLogin(TransportFactory network, BrokerConfig config, BrokerSecurity security) {
        LoginSource login = security.login();
        return LoginTransport.around(
                network,
                login == null ? null : login::current,
                nanoClock(),
                new ConnectionWarnings(config.brokerId(), nanoClock()));
    }

    static InboundLimits inboundLimits(BrokerConfig config) {
        return new InboundLimits(
                new ConnectionQuota(config.connectionsMax(), config.connectionsPerIpMax()),
                new RequestMemory(config.requestMemoryBytes()),
                new RequestMemory(MemoryShare.BROKER_REQUESTS.of(config.memoryBytes())),
                new ReplyMemory(MemoryDefaults.replyBytes(config.memoryBytes(), config.lanes())),
                new InboundLimits.Timeouts(
                        config.handshakeTimeout().toNanos(),
                        config.transferTimeout().toNanos(),
                        TimeUnit.NANOSECONDS.convert(config.connectionIdleMax())),
                new ConnectionWarnings(config.brokerId(), nanoClock()));
    }

    /** Creates an unstarted daemon thread for one task, which handles its own errors. */
    static Thread newThread(String name, Runnable task) {
        return new Runner(name).newThread(task);
    }
}
