package io.tidemark.coordination.zk;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.ReadMode;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.zookeeper.KeeperException.Code;

/**
 * Executes reads, retrying after a connection loss until the call times out. A linearizable read first commits a no-op
 * transaction; ZooKeeper serves a connection's requests in order, so the read sees all earlier commits. Confined to the
 * loop.
 */
final class ZkReads {
    private final ZkContext context;
    private final SharedConnection connection;

    ZkReads(ZkContext context, SharedConnection connection) {
        this.context = context;
        this.connection = connection;
    }

    void get(ZkCall<Optional<Entry>> call, Key key, ReadMode mode) {
        read(
                call,
                mode,
                NodeReader.Depth.NODES,
                key,
                result -> call.settle(result.entries().stream().findFirst()));
    }

    void list(ZkCall<Listing> call, Key dir, ReadMode mode) {
        read(
                call,
                mode,
                NodeReader.Depth.CHILDREN,
                dir,
                result -> call.settle(new Listing(result.fromRevision(), result.entries())));
    }

    private <T> void read(
            ZkCall<T> call, ReadMode mode, NodeReader.Depth depth, Key key, Consumer<NodeReader.Result> settle) {
        connection.whenUp(new ZkHandle.Waiter() {
            @Override
            public boolean isDone() {
                return call.isDone();
            }

            @Override
            public void reject(CoordinationException cause) {
                call.fail(cause);
            }

            @Override
            public void run(RevisionClient client) {
                NodeReader.Receiver receiver = new NodeReader.Receiver() {
                    @Override
                    public void onRead(NodeReader.Result result) {
                        settle.accept(result);
                    }

                    @Override
                    public void onFailed(Code code, boolean replied) {
                        if (replied) {
                            call.failRejected(code);
                        } else {
                            connection.onNoReply(client);
                            read(call, mode, depth, key, settle);
                        }
                    }
                };
                attempt(
                        client,
                        call,
                        mode,
                        receiver,
                        ready -> new NodeReader(ready, context.paths(), depth, receiver)
                                .read(List.of(context.paths().path(key))));
            }
        });
    }

    private void attempt(
            RevisionClient client,
            ZkCall<?> call,
            ReadMode mode,
            NodeReader.Receiver receiver,
            Consumer<RevisionClient> readNow) {
        if (!connection.mustCatchUp(client, mode)) {
            readNow.accept(client);
            return;
        }
        client.confirmQuorum(reply -> {
            if (call.isDone()) {
                return;
            }
            if (reply.isFromQuorum()) {
                readNow.accept(client);
            } else {
                receiver.onFailed(reply.code(), reply.isReplied());
            }
        });
    }
}
