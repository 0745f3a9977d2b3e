package io.tidemark.coordination.zk;

import io.tidemark.coordination.spi.ClientLoop;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.apache.jute.Record;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.AsyncCallback;
import org.apache.zookeeper.ClientCnxn;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.MultiOperationRecord;
import org.apache.zookeeper.MultiResponse;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.proto.GetChildren2Request;
import org.apache.zookeeper.proto.GetChildren2Response;
import org.apache.zookeeper.proto.GetDataRequest;
import org.apache.zookeeper.proto.GetDataResponse;
import org.apache.zookeeper.proto.GetSASLRequest;
import org.apache.zookeeper.proto.ReplyHeader;
import org.apache.zookeeper.proto.RequestHeader;
import org.apache.zookeeper.proto.SetSASLResponse;
import org.jspecify.annotations.Nullable;

/**
 * A ZooKeeper client that exposes the zxid in each reply header. The zxid gives the revision of a commit and the age of
 * a read, and shows whether an error came from a server. Thread-safe; replies are passed to the loop.
 */
final class RevisionClient extends ZooKeeper {
    private static final int ANY_VERSION = -1;
    private static final int SESSION_PASSWORD_BYTES = 16;
    private static final List<Op> NO_OP = List.of(Op.check("/", ANY_VERSION));

    private final ClientLoop loop;
    private final Runnable onNoAuth;
    private final AtomicLong replyCount = new AtomicLong();

    /** Identifies a ZooKeeper session to the servers. */
    @SuppressWarnings("ArrayRecordComponent") // It is only passed on to ZooKeeper.
    record Ticket(long sessionId, byte[] password) {
        /** Asks for a new session. */
        static Ticket none() {
            return new Ticket(0, new byte[SESSION_PASSWORD_BYTES]);
        }
    }

    /**
     * Starts connecting. The watcher runs on the client's threads, which are named after the calling thread. {@code
     * onNoAuth} runs on the loop whenever an ACL has denied a request.
     */
    RevisionClient(
            ZkContext context, HostProvider hosts, int timeoutMs, Ticket ticket, Watcher watcher, Runnable onNoAuth)
            throws IOException {
        super(
                context.address().servers(),
                timeoutMs,
                watcher,
                ticket.sessionId(),
                ticket.password(),
                false,
                hosts,
                context.security().settings());
        this.loop = context.loop();
        this.onNoAuth = onNoAuth;
        reportEndOf("sendThread");
        reportEndOf("eventThread");
    }

    /** ZooKeeper only logs an Error that ends one of its threads, after which no reply or event would arrive. */
    private void reportEndOf(String threadField) {
        try {
            Field field = ClientCnxn.class.getDeclaredField(threadField);
            field.setAccessible(true);
            ((Thread) field.get(cnxn)).setUncaughtExceptionHandler((thread, thrown) -> loop.fault(thrown));
        } catch (ReflectiveOperationException unknownVersion) {
            // Calls then time out and sessions expire, which is visible too.
        }
    }

    /** Returns what another client needs to continue this one's session. */
    Ticket ticket() {
        return getSessionId() == 0 ? Ticket.none() : new Ticket(getSessionId(), getSessionPasswd());
    }

    long lastRevision() {
        return cnxn.getLastZxid();
    }

    long replyCount() {
        return replyCount.get();
    }

    /** Requests a reply that passes through the leader but is not written to its log. */
    void pingLeader() {
        sync("/", (rc, at, context) -> replyCount.incrementAndGet(), null);
    }

    /** Closes the socket, after which the client resumes the session on the next server. May block. */
    void moveToNextServer(ZkAddress address) {
        try {
            updateServerList(address.servers());
        } catch (IOException failed) {
            throw new UncheckedIOException(
                    "cannot close the connection to ZooKeeper: servers=" + address.servers(), failed);
        }
        // The send thread notices the closed socket only when it has something to send.
        pingLeader();
    }

    void multi(List<Op> ops, Consumer<Reply<List<OpResult>>> receiver) {
        ReplyHeader header = new ReplyHeader();
        AsyncCallback.MultiCallback callback = (rc, path, context, results) -> reply(rc, header, results, receiver);
        queue(OpCode.multi, header, new MultiOperationRecord(ops), new MultiResponse(), callback);
    }

    void read(String path, Consumer<Reply<ZkNode>> receiver) {
        ReplyHeader header = new ReplyHeader();
        AsyncCallback.DataCallback callback = (rc, at, context, data, stat) ->
                reply(rc, header, stat == null ? null : new ZkNode(data, stat), receiver);
        queue(OpCode.getData, header, new GetDataRequest(path, false), new GetDataResponse(), callback);
    }

    void children(String path, Consumer<Reply<List<String>>> receiver) {
        ReplyHeader header = new ReplyHeader();
        AsyncCallback.Children2Callback callback = (rc, at, context, names, stat) -> reply(rc, header, names, receiver);
        queue(OpCode.getChildren2, header, new GetChildren2Request(path, false), new GetChildren2Response(), callback);
    }

    /**
     * Reads how often a node's ACL has been set: 0 if the node is absent, and -1 if its ACL denies the read. Does not
     * call the receiver after other failures. A server without a leader replies too, so {@link #replyCount} ignores it.
     */
    void aclVersion(String path, IntConsumer receiver) {
        exists(
                path,
                false,
                (rc, at, context, stat) -> {
                    switch (Code.get(rc)) {
                        case OK -> onLoop(stat.getAversion(), receiver::accept);
                        case NONODE -> onLoop(0, receiver::accept);
                        case NOAUTH -> onLoop(-1, receiver::accept);
                        default -> {
                            // The caller asks again later.
                        }
                    }
                },
                null);
    }

    /**
     * Commits a no-op transaction. Any reply proves that the leader had a quorum after the request was sent. A read or
     * sync does not: an isolated follower or deposed leader serves those until it notices.
     */
    void confirmQuorum(Consumer<Reply<List<OpResult>>> receiver) {
        multi(NO_OP, receiver);
    }

    /** Sends one SASL token. The reply's revision is always 0. */
    void sasl(byte[] token, Consumer<Reply<byte[]>> receiver) {
        ReplyHeader header = new ReplyHeader();
        SetSASLResponse response = new SetSASLResponse();
        AsyncCallback.VoidCallback callback = (rc, at, context) -> reply(rc, header, response.getToken(), receiver);
        queue(OpCode.sasl, header, new GetSASLRequest(token), response, callback);
    }

    void createDirectory(String path, List<ACL> acl, CreateMode mode, Consumer<Code> receiver) {
        create(path, null, acl, mode, (rc, at, context, name, stat) -> dispatch(Code.get(rc), receiver), null);
    }

    /** Adds a recursive watch whose events go to the constructor's watcher. */
    void watchBelow(String path, Consumer<Code> receiver) {
        addWatch(path, AddWatchMode.PERSISTENT_RECURSIVE, (rc, at, context) -> dispatch(Code.get(rc), receiver), null);
    }

    void unwatch(String path, Consumer<Code> receiver) {
        removeAllWatches(
                path, Watcher.WatcherType.Any, true, (rc, at, context) -> dispatch(Code.get(rc), receiver), null);
    }

    /** Closes the session on the server, deleting its ephemeral nodes. No request may follow. */
    void endSession(Consumer<Reply<Void>> receiver) {
        ReplyHeader header = new ReplyHeader();
        AsyncCallback.VoidCallback callback = (rc, at, context) -> reply(rc, header, null, receiver);
        queue(OpCode.closeSession, header, null, null, callback);
    }

    /**
     * Stops the client's threads without closing the session, and returns whether they exited in time. The inherited
     * close would hang on a server that accepts connections but never replies.
     */
    boolean endThreads(int waitMs) throws InterruptedException {
        cnxn.disconnect();
        return testableWaitForShutdown(waitMs);
    }

    /** Ends the ZooKeeper session and the threads, and returns early when the calling thread is interrupted. */
    @Override
    public synchronized void close() {
        try {
            super.close();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void queue(
            int opCode,
            ReplyHeader header,
            @Nullable Record request,
            @Nullable Record response,
            AsyncCallback callback) {
        RequestHeader requestHeader = new RequestHeader();
        requestHeader.setType(opCode);
        cnxn.queuePacket(requestHeader, header, request, response, callback, null, null, null, null);
    }

    private <T> void reply(int rc, ReplyHeader header, @Nullable T value, Consumer<Reply<T>> receiver) {
        try {
            dispatch(new Reply<>(Code.get(rc), header.getZxid(), value), receiver);
            if (Code.get(rc) == Code.NOAUTH) {
                loop.execute(onNoAuth);
            }
        } catch (RuntimeException | Error lost) {
            loop.fault(lost);
        }
    }

    private <R> void dispatch(R result, Consumer<R> receiver) {
        replyCount.incrementAndGet();
        onLoop(result, receiver);
    }

    private <R> void onLoop(R result, Consumer<R> receiver) {
        try {
            loop.execute(() -> receiver.accept(result));
        } catch (RuntimeException | Error lost) {
            loop.fault(lost);
        }
    }
}
