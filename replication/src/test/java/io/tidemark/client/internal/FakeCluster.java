package io.tidemark.client.internal;

import io.tidemark.log.RecordBatch;
import io.tidemark.log.memory.Buffers;
import io.tidemark.partition.ProducerTable;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.Frame;
import io.tidemark.transport.NettyTransport;
import io.tidemark.transport.Transport;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.*;
import io.tidemark.wire.sbe.AdminRequestDecoder;
import io.tidemark.wire.sbe.ConsumeRequestDecoder;
import io.tidemark.wire.sbe.DescribeBrokerRequestDecoder;
import io.tidemark.wire.sbe.GroupRequestDecoder;
import io.tidemark.wire.sbe.HelloDecoder;
import io.tidemark.wire.sbe.InitProducerIdRequestDecoder;
import io.tidemark.wire.sbe.MetadataReplyEncoder;
import io.tidemark.wire.sbe.MetadataRequestDecoder;
import io.tidemark.wire.sbe.OffsetsRequestDecoder;
import io.tidemark.wire.sbe.ProduceRequestDecoder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * In-memory brokers with scripted faults, served over real sockets by one thread. Tests access their state on that
 * thread through {@link #on}.
 */
public final class FakeCluster implements AutoCloseable {
    /** The handling of a produce request. */
    public enum Act {
        SERVE,
        /** Appends, and replies after {@link #LATE_NS}. */
        SERVE_LATE,
        /** Replies with an error and does not append. */
        REJECT,
        /** Appends, and closes the connection instead of replying. */
        APPEND_AND_CLOSE,
        /** Appends, and replies with an error. */
        APPEND_AND_FAIL,
        /** Appends and never replies. */
        APPEND_AND_KEEP_SILENT,
        /** Closes the connection without appending. */
        CLOSE,
        /** Neither appends nor replies. */
        IGNORE,
        /** Never replies; the batch arrives only when the producer requests its next epoch. */
        ARRIVE_LATE
    }

    /** Selects the handling of each produce request. */
    public interface Script {
        Act decide(int broker, FakePartition partition, RecordBatch batch);
    }

    private record LateReply(long atNs, Runnable send) {}

    /** A read that waits until {@link #endParkedReads}. */
    record ParkedRead(int broker, int waitMs, Runnable reply) {}

    private static final long LATE_NS = 30_000_000L;

    private final Map<Integer, Integer> ports = new TreeMap<>();
    private final Map<String, List<FakePartition>> topics = new TreeMap<>();
    private final Map<Integer, List<Connection>> connections = new HashMap<>();
    private final ConcurrentLinkedQueue<Runnable> commands = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<Transport> transport = new CompletableFuture<>();
    private final Set<Integer> hidden = new HashSet<>();
    private final MessageReader reader = new MessageReader();
    private final MessageWriter writer = new MessageWriter();
    private final RecordBatch batch = new RecordBatch();
    private final MutableDirectBuffer payload = Buffers.wrap(new byte[4 << 20]);
    private final Thread thread = new Thread(this::run, "fake-cluster");
    private final List<Throwable> failures = new ArrayList<>();
    private final List<Runnable> late = new ArrayList<>();
    private final ArrayDeque<LateReply> lateReplies = new ArrayDeque<>();
    private volatile boolean stopped;
    public Script script = (broker, partition, bytes) -> Act.SERVE;
    public ErrorCode rejection = ErrorCode.NOT_LEADER;
    String clusterId = "fake";
    public int controller = 1;
    /** The broker that accepts connections but replies to nothing. */
    public int frozen = -1;

    public final Set<Integer> ignoredTemplates = new HashSet<>();
    public ErrorCode formerLeaderReply = ErrorCode.NOT_LEADER;
    int leaving = 2;
    ErrorCode adminReply = ErrorCode.NONE;
    boolean ignoresAdminRequests;
    final List<AdminCommand> adminCommands = new ArrayList<>();
    long nextProducerId = 1000;
    public int produceRequests;
    public int producerIdRequests;
    int metadataRequests;
    public boolean keepValues = true;
    boolean parksReads;
    final List<ParkedRead> parkedReads = new ArrayList<>();

    public FakeCluster(int brokers) {
        thread.start();
        for (int id = 1; id <= brokers; id++) {
            startBroker(id, 0);
        }
    }

    public <T> T on(Callable<T> action) {
        final CompletableFuture<T> result = new CompletableFuture<>();
        commands.add(() -> {
            try {
                result.complete(action.call());
            } catch (Exception e) {
                result.completeExceptionally(e);
            }
        });
        transport.join().wakeUp();
        return result.join();
    }

    private void run() {
        final Transport network = NettyTransport.factory().open("fake-cluster");
        transport.complete(network);
        while (!stopped) {
            network.park(lateReplies.isEmpty() ? 50_000_000L : 1_000_000L);
            LateReply next = lateReplies.peekFirst();
            while (next != null && System.nanoTime() - next.atNs() >= 0) {
                lateReplies.removeFirst().send().run();
                next = lateReplies.peekFirst();
            }
            Runnable command = commands.poll();
            while (command != null) {
                command.run();
                command = commands.poll();
            }
        }
        network.close();
    }

    void startBroker(int id, int port) {
        on(() -> ports.put(
                id,
                transport
                        .join()
                        .listen("127.0.0.1", port, connection -> new Served(id))
                        .getPort()));
    }

    String address(int id) {
        return on(() -> "127.0.0.1:" + ports.get(id));
    }

    public String addresses() {
        return on(() -> String.join(
                ",", ports.values().stream().map(port -> "127.0.0.1:" + port).toList()));
    }

    public List<FakePartition> createTopic(String name, int partitions) {
        return on(() -> createTopicHere(name, partitions));
    }

    private List<FakePartition> createTopicHere(String name, int partitions) {
        final UUID id = UUID.randomUUID();
        final List<FakePartition> made = new ArrayList<>();
        final List<Integer> brokers = List.copyOf(ports.keySet());
        for (int i = 0; i < partitions; i++) {
            made.add(new FakePartition(id, i, brokers.get(i % brokers.size())));
        }
        topics.put(name, made);
        return made;
    }

    public void addPartition(String name) {
        on(() -> {
            final List<FakePartition> known = topics.getOrDefault(name, new ArrayList<>());
            return known.add(new FakePartition(known.get(0).topicId, known.size(), 1));
        });
    }

    public void moveLeader(FakePartition partition, int broker) {
        on(() -> {
            partition.leader = broker;
            return partition.leaderEpoch++;
        });
    }

    void endParkedReads() {
        on(() -> {
            parkedReads.forEach(read -> read.reply().run());
            parkedReads.clear();
            connections.values().forEach(all -> all.forEach(Connection::flush));
            return true;
        });
    }

    /** Returns the number of delayed batches. */
    public int late() {
        return on(late::size);
    }

    /** Closes the connections of a broker, as if its process had died and come back. */
    public void reset(int broker) {
        on(() -> {
            resetHere(broker);
            return true;
        });
    }

    private void resetHere(int broker) {
        List.copyOf(connections.getOrDefault(broker, List.of())).forEach(Connection::close);
    }

    void hide(int broker, boolean gone) {
        on(() -> gone ? hidden.add(broker) : hidden.remove(broker));
    }

    public List<String> values(FakePartition partition) {
        return on(() -> List.copyOf(partition.values));
    }

    @Override
    public void close() {
        stopped = true;
        transport.join().wakeUp();
        try {
            thread.join();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
        if (!failures.isEmpty()) {
            throw new AssertionError("the fake cluster failed", failures.get(0));
        }
    }

    private @Nullable FakePartition find(long high, long low, int partition) {
        final UUID id = new UUID(high, low);
        for (List<FakePartition> partitions : topics.values()) {
            if (partitions.get(0).topicId.equals(id) && partition < partitions.size()) {
                return partitions.get(partition);
            }
        }
        return null;
    }

    /** One accepted connection. */
    private final class Served implements ConnectionHandler {
        private final int broker;

        Served(int broker) {
            this.broker = broker;
        }

        @Override
        public void onOpen(Connection connection) {
            connections.computeIfAbsent(broker, missing -> new ArrayList<>()).add(connection);
        }

        @Override
        public void onFrame(Connection connection, Frame frame) {
            try {
                serve(connection, frame);
            } catch (RuntimeException e) {
                failures.add(e);
                throw e;
            }
        }

        private void serve(Connection connection, Frame frame) {
            if (broker == frozen) {
                ignoredTemplates.add(frame.templateId());
                return;
            }
            switch (frame.templateId()) {
                case HelloDecoder.TEMPLATE_ID -> {
                    writer.helloReply()
                            .batchBytesMax(1 << 20)
                            .code((short) 0)
                            .brokerId(broker)
                            .incarnation(1)
                            .clusterId(clusterId)
                            .message("");
                    connection.send(writer.buffer(), 0, writer.length());
                }
                case MetadataRequestDecoder.TEMPLATE_ID -> metadata(connection, frame);
                case ProduceRequestDecoder.TEMPLATE_ID -> produce(connection, frame);
                case ConsumeRequestDecoder.TEMPLATE_ID -> consume(connection, frame);
                case OffsetsRequestDecoder.TEMPLATE_ID -> offsets(connection, frame);
                case InitProducerIdRequestDecoder.TEMPLATE_ID -> producerId(connection, frame);
                case AdminRequestDecoder.TEMPLATE_ID -> createTopic(connection, frame);
                case DescribeBrokerRequestDecoder.TEMPLATE_ID -> {
                    final long id = reader.describeBrokerRequest(
                                    frame.buffer(), frame.headerIndex(), frame.headerLength())
                            .correlationId();
                    var reply = writer.describeBrokerReply();
                    reply.correlationId(id)
                            .code((short) 0)
                            .brokerId(broker)
                            .incarnation(1)
                            .countersCount(1)
                            .next()
                            .value(broker * 10L)
                            .name("acks.sent");
                    reply.ensembleMembers("");
                    connection.send(writer.buffer(), 0, writer.length());
                }
                case GroupRequestDecoder.TEMPLATE_ID -> ignoredTemplates.add(frame.templateId());
                default -> throw new AssertionError("templateId=" + frame.templateId());
            }
        }

        private void metadata(Connection connection, Frame frame) {
            metadataRequests++;
            final MetadataRequestDecoder request =
                    reader.metadataRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
            final long correlationId = request.correlationId();
            final Set<String> names = new HashSet<>();
            request.topics().forEach(topic -> names.add(topic.name()));
            final List<String> wanted = names.isEmpty() ? List.copyOf(topics.keySet()) : List.copyOf(names);
            final MetadataReplyEncoder reply = writer.metadataReply()
                    .correlationId(correlationId)
                    .code((short) 0)
                    .controllerBroker(controller)
                    .controllerEpoch(1);
            final List<Integer> live =
                    ports.keySet().stream().filter(id -> !hidden.contains(id)).toList();
            final MetadataReplyEncoder.BrokersEncoder brokers = reply.brokersCount(live.size());
            live.forEach(id -> brokers.next()
                    .id(id)
                    .incarnation(1)
                    .port(ports.getOrDefault(id, -1))
                    .lanes(1)
                    .status((short) (id == leaving ? 1 : 0))
                    .host("127.0.0.1")
                    .rack("rack-" + id));
            final MetadataReplyEncoder.TopicsEncoder group = reply.topicsCount(wanted.size());
            for (String name : wanted) {
                final List<FakePartition> partitions = topics.getOrDefault(name, List.of());
                group.next()
                        .code((partitions.isEmpty() ? ErrorCode.UNKNOWN_TOPIC : ErrorCode.NONE).code())
                        .topicIdHigh(
                                partitions.isEmpty()
                                        ? 0
                                        : partitions.get(0).topicId.getMostSignificantBits())
                        .topicIdLow(
                                partitions.isEmpty()
                                        ? 0
                                        : partitions.get(0).topicId.getLeastSignificantBits());
                final MetadataReplyEncoder.TopicsEncoder.PartitionsEncoder states =
                        group.partitionsCount(partitions.size());
                for (FakePartition partition : partitions) {
                    states.next()
                            .partition(partition.partition)
                            .leaderBroker(partition.leader)
                            .leaderIncarnation(1)
                            .leaderEpoch(partition.leaderEpoch)
                            .partitionEpoch(1)
                            .minIsr((short) 1)
                            .durability((short) 0);
                    states.isrCount(1).next().broker(partition.leader).incarnation(1);
                    states.elrCount(0);
                    states.assignmentCount(1).next().broker(partition.leader);
                    states.addingCount(1).next().broker(2);
                    states.removingCount(0);
                }
                group.settingsCount(0);
                group.name(name);
            }
            reply.clusterId(clusterId);
            connection.send(writer.buffer(), 0, writer.length());
        }

        private void produce(Connection connection, Frame frame) {
            produceRequests++;
            final ProduceRequestDecoder request =
                    reader.produceRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
            final FakePartition partition = find(request.topicIdHigh(), request.topicIdLow(), request.partition());
            batch.wrap(frame.buffer(), frame.payloadIndex(), frame.payloadLength());
            batch.ensureValid();
            if (partition == null || partition.leader != broker) {
                send(connection, request, partition == null ? ErrorCode.UNKNOWN_TOPIC : ErrorCode.NOT_LEADER, -1, -1);
                return;
            }
            final Act act = script.decide(broker, partition, batch);
            switch (act) {
                case REJECT -> send(connection, request, rejection, -1, -1);
                case CLOSE -> connection.close();
                case IGNORE -> {}
                case ARRIVE_LATE -> {
                    final byte[] bytes = new byte[frame.payloadLength()];
                    frame.buffer().getBytes(frame.payloadIndex(), bytes);
                    late.add(() -> {
                        batch.wrap(Buffers.wrap(bytes), 0, bytes.length);
                        if (partition.check(batch) == ProducerTable.Check.APPEND) {
                            partition.append(batch);
                        }
                    });
                }
                case SERVE, SERVE_LATE, APPEND_AND_FAIL, APPEND_AND_CLOSE, APPEND_AND_KEEP_SILENT ->
                    append(connection, request, partition, act);
            }
        }

        private void append(Connection connection, ProduceRequestDecoder request, FakePartition partition, Act act) {
            final ProducerTable.Check check = partition.check(batch);
            ErrorCode code = switch (check) {
                case APPEND, DUPLICATE -> ErrorCode.NONE;
                case DUPLICATE_UNKNOWN -> ErrorCode.DUPLICATE_SEQUENCE;
                case OUT_OF_ORDER -> ErrorCode.OUT_OF_ORDER_SEQUENCE;
                case STALE_EPOCH -> ErrorCode.STALE_PRODUCER_EPOCH;
                case UNKNOWN_PRODUCER -> ErrorCode.UNKNOWN_PRODUCER;
            };
            long base = -1;
            if (check == ProducerTable.Check.DUPLICATE) {
                base = partition.producers.duplicateBaseOffset();
            } else if (check == ProducerTable.Check.APPEND) {
                base = partition.append(batch);
                if (!keepValues) {
                    partition.values.clear();
                    partition.batches.clear();
                }
            }
            if (act == Act.APPEND_AND_CLOSE) {
                connection.close();
            } else if (act == Act.APPEND_AND_FAIL) {
                send(connection, request, rejection, -1, -1);
            } else if (act == Act.SERVE && request.acks() != 0) {
                send(connection, request, code, base, base + batch.recordCount());
            } else if (act == Act.SERVE_LATE) {
                final long correlationId = request.correlationId();
                final long first = base;
                final long next = base + batch.recordCount();
                lateReplies.addLast(new LateReply(System.nanoTime() + LATE_NS, () -> {
                    send(connection, correlationId, code, first, next);
                    connection.flush();
                }));
            }
        }

        private void send(Connection connection, ProduceRequestDecoder request, ErrorCode code, long base, long next) {
            send(connection, request.correlationId(), code, base, next);
        }

        private void send(Connection connection, long correlationId, ErrorCode code, long base, long next) {
            writer.produceReply()
                    .correlationId(correlationId)
                    .code(code.code())
                    .baseOffset(base)
                    .nextOffset(next)
                    .message(code == ErrorCode.NONE ? "" : "told by broker " + broker);
            connection.send(writer.buffer(), 0, writer.length());
        }

        private void consume(Connection connection, Frame frame) {
            final ConsumeRequestDecoder request =
                    reader.consumeRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
            final FakePartition partition = find(request.topicIdHigh(), request.topicIdLow(), request.partition());
            ErrorCode code = ErrorCode.NONE;
            int length = 0;
            long end = -1;
            if (partition == null) {
                code = ErrorCode.UNKNOWN_TOPIC;
            } else if (partition.leader != broker) {
                code = formerLeaderReply;
            } else if (request.fetchOffset() < partition.logStart || request.fetchOffset() > partition.end) {
                code = ErrorCode.OFFSET_OUT_OF_RANGE;
                end = partition.end;
            } else {
                length = partition.copyFrom(request.fetchOffset(), request.maxBytes(), payload);
                end = partition.end;
            }
            writer.consumeReply()
                    .correlationId(request.correlationId())
                    .code(code.code())
                    .leaderEpoch(partition == null ? -1 : partition.leaderEpoch)
                    .highWatermark(end)
                    .logStartOffset(partition == null ? -1 : partition.logStart)
                    .lostFrom(-1)
                    .lostAfterEpoch(-1)
                    .safeBelow(0)
                    .removedBelow(-1)
                    .lastStableOffset(end)
                    .message("")
                    .putAborted(new byte[0], 0, 0);
            if (parksReads && code == ErrorCode.NONE && length == 0 && request.maxWaitMs() > 0) {
                final byte[] reply = new byte[writer.length()];
                writer.buffer().getBytes(0, reply);
                parkedReads.add(new ParkedRead(
                        broker, request.maxWaitMs(), () -> connection.send(Buffers.wrap(reply), 0, reply.length)));
                return;
            }
            connection.send(writer.buffer(), 0, writer.length(), payload, 0, length);
        }

        private void offsets(Connection connection, Frame frame) {
            final OffsetsRequestDecoder request =
                    reader.offsetsRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
            final FakePartition partition = find(request.topicIdHigh(), request.topicIdLow(), request.partition());
            writer.offsetsReply()
                    .correlationId(request.correlationId())
                    .code((partition == null ? ErrorCode.UNKNOWN_TOPIC : ErrorCode.NONE).code())
                    .logStartOffset(partition == null ? -1 : partition.logStart)
                    .endOffset(partition == null ? -1 : partition.end)
                    .foundOffset(-1)
                    .foundTimestamp(-1)
                    .foundEpoch(-1)
                    .lastStableOffset(partition == null ? -1 : partition.end)
                    .leaderEpoch(partition == null ? -1 : partition.leaderEpoch);
            connection.send(writer.buffer(), 0, writer.length());
        }

        private void producerId(Connection connection, Frame frame) {
            late.forEach(Runnable::run);
            late.clear();
            producerIdRequests++;
            final InitProducerIdRequestDecoder request =
                    reader.initProducerIdRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
            final boolean raise = request.previousProducerId() >= 0;
            writer.initProducerIdReply()
                    .correlationId(request.correlationId())
                    .code((short) 0)
                    .producerId(raise ? request.previousProducerId() : nextProducerId++)
                    .producerEpoch((short) (raise ? request.previousEpoch() + 1 : 0))
                    .message("");
            connection.send(writer.buffer(), 0, writer.length());
        }

        private void createTopic(Connection connection, Frame frame) {
            if (ignoresAdminRequests) {
                return;
            }
            final AdminRequestDecoder request =
                    reader.adminRequest(frame.buffer(), frame.headerIndex(), frame.headerLength());
            final long correlationId = request.correlationId();
            final AdminCommand command = AdminCommand.decode(request);
            final String name = command.topic();
            final boolean isCreation = command.operation() == AdminOperation.CREATE_TOPIC.code();
            ErrorCode code = ErrorCode.NONE;
            if (broker != controller) {
                code = ErrorCode.NOT_CONTROLLER;
            } else if (isCreation && topics.containsKey(name)) {
                code = ErrorCode.TOPIC_EXISTS;
            } else if (isCreation) {
                createTopicHere(name, Integer.parseInt(command.settings().getOrDefault("partitions", "3")));
            } else {
                code = adminReply;
            }
            adminCommands.add(command);
            AdminReply.of(code, code == ErrorCode.TOPIC_EXISTS ? "topic exists: topic=" + name : "")
                    .encode(writer, correlationId);
            connection.send(writer.buffer(), 0, writer.length());
        }

        @Override
        public void onReadComplete(Connection connection) {
            connection.flush();
        }

        @Override
        public void onWritable(Connection connection) {
            connection.flush();
        }

        @Override
        public void onClosed(Connection connection, @Nullable Throwable cause) {
            connections.getOrDefault(broker, new ArrayList<>()).remove(connection);
        }
    }
}
