package io.tidemark.coordination.etcd;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tidemark.coordination.CoordinationException;
import java.util.Objects;

/**
 * Sends the requests of calls. Reads, and writes that were definitely not applied, are retried on the next connection
 * until the call times out. Other writes are never resent. Confined to the loop.
 */
final class EtcdRequests {
    private final EtcdContext context;
    private final EtcdConnection connection;

    EtcdRequests(EtcdContext context, EtcdConnection connection) {
        this.context = context;
        this.connection = connection;
    }

    /** Receives the result of a request, on the loop. */
    interface Receiver<R> {
        /** Called with the reply, even if the call has already ended. */
        void onResponse(R response, long sentNs);

        /** Called when the request was rejected and not applied. Returns true if handled, or false to fail the call. */
        default boolean onRejected(Status status) {
            return false;
        }
    }

    <Q, R> void send(EtcdCall<?> call, MethodDescriptor<Q, R> method, Q request, Receiver<R> receiver) {
        connection.whenUp(new Sending<>(call, method, request, receiver));
    }

    private final class Sending<Q, R> implements EtcdConnection.Waiter {
        private final EtcdCall<?> call;
        private final MethodDescriptor<Q, R> method;
        private final Q request;
        private final Receiver<R> receiver;

        Sending(EtcdCall<?> call, MethodDescriptor<Q, R> method, Q request, Receiver<R> receiver) {
            this.call = call;
            this.method = method;
            this.request = request;
            this.receiver = receiver;
        }

        @Override
        public boolean isDone() {
            return call.isDone();
        }

        @Override
        public void reject(CoordinationException cause) {
            call.fail(cause);
        }

        @Override
        public void run(EtcdChannel channel) {
            long sentNs = context.nowNs();
            call.request(channel.call(method, request, context.timeoutNs(), reply -> ended(channel, reply, sentNs)));
        }

        private void ended(EtcdChannel channel, EtcdReply<R> reply, long sentNs) {
            call.request(null);
            switch (reply.outcome()) {
                case OK -> receiver.onResponse(Objects.requireNonNull(reply.value()), sentNs);
                case NOT_APPLIED -> retry(channel, reply.status());
                case REJECTED -> {
                    if (!receiver.onRejected(reply.status())) {
                        call.failRejected(reply.status());
                    }
                }
                case LIMIT_EXCEEDED -> call.failOverLimit(reply.status());
                case UNKNOWN -> {
                    if (call.isWrite()) {
                        call.failNoReply(reply.status());
                        connection.lost(channel, EtcdErrors.describe(reply.status()));
                    } else {
                        retry(channel, reply.status());
                    }
                }
            }
        }

        private void retry(EtcdChannel channel, Status status) {
            if (!call.isDone()) {
                connection.lost(channel, EtcdErrors.describe(status));
                connection.whenUp(this);
            }
        }
    }
}
