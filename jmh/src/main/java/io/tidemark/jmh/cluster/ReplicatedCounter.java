package io.tidemark.jmh.cluster;

import io.tidemark.broker.Broker;
import io.tidemark.client.Admin;
import io.tidemark.client.PartitionDescription;
import io.tidemark.statemachine.Replicated;
import io.tidemark.statemachine.Snapshot;
import io.tidemark.statemachine.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A counter on three hosts, with default settings. Commands and reads come from the host whose broker leads. */
final class ReplicatedCounter implements RunningCluster.Sender {
    /** As many commands in flight as JRaft gets. */
    private final Window window = new Window();

    private final List<Replicated<byte[], byte[]>> hosts = new ArrayList<>();
    private final byte[] command;
    private final String name;
    private final Admin admin;
    private final boolean isReading;
    private final Counter counter = new Counter();
    private final Replicated<byte[], byte[]> host;
    private long reads;

    private static final class Counter implements StateMachine<byte[], byte[]> {
        private long value;

        @Override
        public byte[] apply(long offset, long timeMs, byte[] command) {
            for (ByteBuffer increments = ByteBuffer.wrap(command); increments.hasRemaining(); ) {
                value += increments.getLong();
            }
            return encode(value);
        }

        @Override
        public Snapshot snapshot() {
            byte[] view = encode(value);
            return out -> out.write(view);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            value = ByteBuffer.wrap(in.readAllBytes()).getLong();
        }
    }

    ReplicatedCounter(String name, List<Broker> brokers, Admin admin, Load load) {
        this.name = name;
        this.admin = admin;
        command = load.newValue();
        isReading = load.option() == Load.Option.COUNTER_READ;
        try (Replicated<byte[], byte[]> first =
                Replicated.builder(name, brokers.get(0)).start(new Counter())) {
            first.ready().join();
        }
        Startup.await("a full ISR", () -> commands().isr().size() == brokers.size());
        Broker leader = brokers.get(commands().leader());
        brokers.stream()
                .filter(broker -> broker != leader)
                .forEach(broker -> hosts.add(Replicated.builder(name, broker).start(new Counter())));
        host = Replicated.builder(name, leader).start(counter);
        hosts.forEach(other -> other.ready().join());
        host.ready().join();
    }

    private PartitionDescription commands() {
        return admin.describeTopic(name + ".commands").partitions().get(0);
    }

    private static byte[] encode(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }

    @Override
    public void send() throws InterruptedException {
        window.enter();
        // The final count reveals a failed command.
        var unused = host.submit(command).whenComplete((result, failure) -> window.leave());
    }

    @Override
    public void sendAndWait() {
        if (isReading) {
            read().join();
            reads++;
        } else {
            host.submit(command).join();
        }
    }

    private CompletableFuture<Long> read() {
        return host.read(() -> counter.value);
    }

    @Override
    public void flush() throws InterruptedException {
        window.awaitEmpty();
    }

    @Override
    public long finish() {
        long count = read().join() / (command.length / Long.BYTES) + reads;
        host.close();
        hosts.forEach(Replicated::close);
        admin.deleteTopic(name + ".commands");
        admin.deleteTopic(name + ".snapshots");
        return count;
    }
}
