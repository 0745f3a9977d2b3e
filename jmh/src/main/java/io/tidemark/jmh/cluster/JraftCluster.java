package io.tidemark.jmh.cluster;

import com.alipay.remoting.rpc.RpcServer;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.RaftServiceFactory;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import io.tidemark.coordination.fixture.Ports;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.agrona.IoUtil;

/** Three SOFAJRaft nodes in this JVM. Each sample has its own group, so RocksDB does no work between samples. */
final class JraftCluster implements RunningCluster {
    private static final int ELECTION_TIMEOUT_MS = 30_000;

    /** At full load, an application batches its records, as Tidemark's producer does. Commands are not batched. */
    private static final int RECORDS_PER_TASK = 10;

    private final List<PeerId> peers = new ArrayList<>();
    private final Path directory;
    private int groups;

    JraftCluster(Path directory) throws IOException {
        this.directory = directory;
        System.setProperty("logging.path", directory.toString());
        // Bolt fails requests above this mark, and the replicator then pauses.
        System.setProperty("bolt.channel_write_buf_high_water_mark", Integer.toString(64 << 20));
        RpcFactoryHelper.rpcFactory().ensurePipeline();
        for (int port : Ports.forBrokers(Startup.NODES).values()) {
            PeerId peer = new PeerId(Startup.HOST, port);
            // JRaft's own factory would listen on every interface.
            BoltRpcServer server = new BoltRpcServer(new RpcServer(Startup.HOST, port, true));
            RaftRpcServerFactory.addRaftRequestProcessors(server);
            server.init(null);
            NodeManager.getInstance().addAddress(peer.getEndpoint());
            peers.add(peer);
        }
    }

    @Override
    public Sender open(Load load, Runnable onCommit) throws IOException {
        String group = "bench-" + groups++;
        List<Node> nodes = new ArrayList<>();
        for (PeerId peer : peers) {
            Path home = Files.createDirectories(directory.resolve(group).resolve("node-" + nodes.size()));
            NodeOptions options = new NodeOptions();
            options.setInitialConf(new Configuration(peers));
            options.setFsm(new Acknowledger(load.option().isCounter()));
            options.setLogUri(home.resolve("log").toString());
            options.setRaftMetaUri(home.resolve("meta").toString());
            // The first node starts an election soon, and then sends heartbeats at the default interval.
            options.setElectionTimeoutMs(nodes.isEmpty() ? 300 : ELECTION_TIMEOUT_MS);
            options.getRaftOptions().setElectionHeartbeatFactor(3);
            options.getRaftOptions().setMaxElectionDelayMs(10);
            options.getRaftOptions().setSync(load.option() != Load.Option.REPLICATED);
            options.getRaftOptions().setApplyBatch(256);
            options.getRaftOptions().setDisruptorBufferSize(2 * Window.SIZE);
            options.getRaftOptions().setOpenStatistics(false);
            nodes.add(RaftServiceFactory.createAndInitRaftNode(group, peer, options));
        }

        Startup.await("a JRaft leader", () -> nodes.stream().anyMatch(Node::isLeader));
        nodes.get(0).resetElectionTimeoutMs(ELECTION_TIMEOUT_MS);
        GroupSender sender = new GroupSender(nodes, load, onCommit);
        sender.applyAndWait();
        sender.committed.set(0);
        return sender;
    }

    private static final class Acknowledger extends StateMachineAdapter {
        private final boolean isCounter;
        private volatile long value;

        Acknowledger(boolean isCounter) {
            this.isCounter = isCounter;
        }

        @Override
        public void onApply(Iterator entries) {
            for (; entries.hasNext(); entries.next()) {
                if (isCounter) {
                    long next = value;
                    for (ByteBuffer commands = entries.getData().duplicate(); commands.hasRemaining(); ) {
                        next += commands.getLong();
                    }
                    value = next;
                }
                if (entries.done() != null) {
                    entries.done().run(Status.OK());
                }
            }
        }
    }

    private final class GroupSender implements Sender {
        /** JRaft rejects tasks when a ring is full. */
        private final Window window = new Window();

        private final AtomicLong committed = new AtomicLong();
        private final List<Node> nodes;
        private final Node leader;
        private final byte[] value;
        private final Runnable onCommit;
        private final ByteBuffer batch;
        private final boolean isReading;

        GroupSender(List<Node> nodes, Load load, Runnable onCommit) {
            this.nodes = nodes;
            value = load.newValue();
            isReading = load.option() == Load.Option.COUNTER_READ;
            leader = nodes.stream().filter(Node::isLeader).findAny().orElseThrow();
            this.onCommit = onCommit;
            boolean isBatched =
                    load.pace() == Load.Pace.THROUGHPUT && !load.option().isCounter();
            batch = ByteBuffer.allocate(value.length * (isBatched ? RECORDS_PER_TASK : 1));
        }

        private void count(Status status, int records) {
            if (status.isOk()) {
                committed.addAndGet(records);
            }
        }

        @Override
        public void send() throws InterruptedException {
            if (!batch.put(value).hasRemaining()) {
                applyBatch();
            }
        }

        private void applyBatch() throws InterruptedException {
            int records = batch.position() / value.length;
            window.enter();
            leader.apply(new Task(ByteBuffer.wrap(Arrays.copyOf(batch.array(), batch.position())), status -> {
                count(status, records);
                onCommit.run();
                window.leave();
            }));
            batch.clear();
        }

        @Override
        public void sendAndWait() {
            if (!isReading) {
                applyAndWait();
                return;
            }
            CompletableFuture<Status> result = new CompletableFuture<>();
            leader.readIndex(new byte[0], new ReadIndexClosure() {
                @Override
                public void run(Status status, long index, byte[] context) {
                    result.complete(status);
                }
            });
            count(result.join(), 1);
        }

        private void applyAndWait() {
            CompletableFuture<Status> result = new CompletableFuture<>();
            leader.apply(new Task(ByteBuffer.wrap(value), result::complete));
            count(result.join(), 1);
        }

        @Override
        public void flush() throws InterruptedException {
            if (batch.position() > 0) {
                applyBatch();
            }
            window.awaitEmpty();
        }

        @Override
        public long finish() throws InterruptedException {
            // A leader that stopped first would hand over to a follower.
            nodes.stream().sorted(Comparator.comparing(Node::isLeader)).forEachOrdered(Node::shutdown);
            for (Node node : nodes) {
                node.join();
            }
            IoUtil.delete(directory.resolve(leader.getGroupId()).toFile(), true);
            return committed.get();
        }
    }
}
