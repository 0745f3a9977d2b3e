package io.tidemark.jmh.cluster;

import io.aeron.CommonContext;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.client.AeronArchive;
import io.aeron.cluster.ClusteredMediaDriver;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.client.AeronCluster;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.tidemark.coordination.fixture.Ports;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.agrona.IoUtil;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NoOpLock;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.YieldingIdleStrategy;

/** Three Aeron Cluster members in this JVM, with the shared threading modes that are meant for few cores. */
final class AeronNodes implements RunningCluster {
    private static final int PORTS_PER_NODE = 5;
    private static final String IPC = "aeron:ipc?term-length=1m";
    private static final String UDP = "aeron:udp?interface=" + Startup.HOST;
    private static final String ANY_PORT = Startup.HOST + ":0";
    private static final long PAUSED_PARK_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private enum Idling {
        BACK_OFF,
        YIELD,
        /** Between samples, so that polling does not disturb the other systems. */
        PAUSED
    }

    private final String sharedMemory = CommonContext.generateRandomDirName();
    private final List<AeronService> services = new ArrayList<>();
    private final UnsafeBuffer message = new UnsafeBuffer();
    private final IdleStrategy clientIdle = new SwitchedIdleStrategy();
    private final AeronCluster client;
    private volatile Idling idling = Idling.BACK_OFF;
    private Runnable onCommit = () -> {};
    private long sent;
    private long committed;

    AeronNodes(Path directory) throws IOException {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> IoUtil.delete(new File(sharedMemory), true)));
        List<String> endpoints = IntStream.generate(Ports::findFree)
                .limit((long) Startup.NODES * PORTS_PER_NODE)
                .mapToObj(port -> Startup.HOST + ":" + port)
                .toList();
        String members = IntStream.range(0, Startup.NODES)
                .mapToObj(id ->
                        id + "," + String.join(",", endpoints.subList(id * PORTS_PER_NODE, (id + 1) * PORTS_PER_NODE)))
                .collect(Collectors.joining("|"));
        for (int id = 0; id < Startup.NODES; id++) {
            start(id, directory.resolve("node-" + id), members, endpoints.get((id + 1) * PORTS_PER_NODE - 1));
        }
        Startup.await("an Aeron leader", services.get(0)::isLeader);

        client = AeronCluster.connect(new AeronCluster.Context()
                .aeronDirectoryName(sharedMemory + "/0")
                .ingressChannel(IPC)
                .egressChannel(IPC)
                .messageTimeoutNs(TimeUnit.MINUTES.toNanos(1))
                .egressListener((session, timestamp, buffer, offset, length, header) -> {
                    committed++;
                    onCommit.run();
                }));
    }

    private void start(int id, Path home, String members, String archiveEndpoint) {
        String driverDirectory = sharedMemory + "/" + id;
        File clusterDirectory = home.resolve("cluster").toFile();
        var driver = new MediaDriver.Context()
                .aeronDirectoryName(driverDirectory)
                .threadingMode(ThreadingMode.SHARED)
                .sharedIdleStrategy(new SwitchedIdleStrategy())
                .termBufferSparseFile(false);
        var archive = new Archive.Context()
                .aeronDirectoryName(driverDirectory)
                .archiveDir(home.resolve("archive").toFile())
                .controlChannel(UDP + "|endpoint=" + archiveEndpoint)
                .replicationChannel(UDP + "|endpoint=" + ANY_PORT)
                .threadingMode(ArchiveThreadingMode.SHARED)
                .idleStrategySupplier(SwitchedIdleStrategy::new)
                .fileSyncLevel(0);
        var archiveClient = new AeronArchive.Context()
                .aeronDirectoryName(driverDirectory)
                .lock(NoOpLock.INSTANCE)
                .controlRequestChannel(archive.localControlChannel())
                .controlResponseChannel(archive.localControlChannel());
        var consensus = new ConsensusModule.Context()
                .aeronDirectoryName(driverDirectory)
                .clusterMemberId(id)
                .appointedLeaderId(0)
                .clusterMembers(members)
                .clusterDir(clusterDirectory)
                .archiveContext(archiveClient.clone())
                .ingressChannel(UDP + "|term-length=1m")
                .isIpcIngressAllowed(true)
                .logChannel(UDP + "|term-length=4m")
                .consensusChannel(UDP + "|term-length=64k")
                .replicationChannel(UDP + "|endpoint=" + ANY_PORT)
                .sessionTimeoutNs(TimeUnit.HOURS.toNanos(1))
                .idleStrategySupplier(SwitchedIdleStrategy::new)
                .errorHandler(Throwable::printStackTrace);
        ClusteredMediaDriver.launch(driver, archive, consensus);
        AeronService service = new AeronService();
        services.add(service);
        ClusteredServiceContainer.launch(new ClusteredServiceContainer.Context()
                .aeronDirectoryName(driverDirectory)
                .clusterDir(clusterDirectory)
                .archiveContext(archiveClient.clone())
                .clusteredService(service)
                .idleStrategySupplier(SwitchedIdleStrategy::new)
                .errorHandler(Throwable::printStackTrace));
    }

    @Override
    public Sender open(Load load, Runnable listener) throws InterruptedException {
        idling = load.option() == Load.Option.YIELD ? Idling.YIELD : Idling.BACK_OFF;
        TimeUnit.NANOSECONDS.sleep(PAUSED_PARK_NS);
        message.wrap(load.newValue());
        SessionSender sender = new SessionSender();
        onCommit = () -> {};
        sender.sendAndWait();
        sent = 0;
        committed = 0;
        onCommit = listener;
        return sender;
    }

    private final class SessionSender implements Sender {
        @Override
        public void send() {
            while (AeronService.mustRetry(client.offer(message, 0, message.capacity()))) {
                clientIdle.idle(client.pollEgress());
            }
            sent++;
            client.pollEgress();
            clientIdle.reset();
        }

        @Override
        public void sendAndWait() {
            send();
            flush();
        }

        @Override
        public void poll(long deadlineNs) {
            while (committed < sent && deadlineNs - System.nanoTime() > 0) {
                clientIdle.idle(client.pollEgress());
            }
        }

        @Override
        public void flush() {
            while (committed < sent) {
                clientIdle.idle(client.pollEgress());
            }
        }

        @Override
        public long finish() {
            idling = Idling.PAUSED;
            return committed;
        }
    }

    private final class SwitchedIdleStrategy implements IdleStrategy {
        private final IdleStrategy backoff = new BackoffIdleStrategy();

        @Override
        public void idle(int workCount) {
            if (workCount > 0) {
                reset();
            } else {
                idle();
            }
        }

        @Override
        public void idle() {
            switch (idling) {
                case BACK_OFF -> backoff.idle();
                case YIELD -> YieldingIdleStrategy.INSTANCE.idle();
                case PAUSED -> LockSupport.parkNanos(PAUSED_PARK_NS);
            }
        }

        @Override
        public void reset() {
            backoff.reset();
        }
    }
}
