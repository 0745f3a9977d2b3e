package io.tidemark.coordination.etcd;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tidemark.coordination.spi.ClientLoop;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A gRPC channel to one member. Never resends a request. Confined to the loop, which receives replies in order. */
final class EtcdChannel {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> HAS_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    private final ManagedChannel channel;
    private final ClientLoop loop;
    private final EtcdAddress.Member member;
    private @Nullable String token;

    EtcdChannel(ManagedChannel channel, ClientLoop loop, EtcdAddress.Member member) {
        this.channel = channel;
        this.loop = loop;
        this.member = member;
    }

    EtcdAddress.Member member() {
        return member;
    }

    void token(String given) {
        token = given;
    }

    /** Receives the replies of a stream, on the loop. */
    interface Receiver<R> {
        void onResponse(R response);

        void onEnd(Status status);
    }

    /** Sends a request that has a single reply. {@code onReply} runs on the loop. */
    <Q, R> EtcdRequest call(MethodDescriptor<Q, R> method, Q request, long timeoutNs, Consumer<EtcdReply<R>> onReply) {
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeoutNs, TimeUnit.NANOSECONDS);
        return new Single<>(method, options, onReply).send(request);
    }

    /** Opens a stream with one request and many replies. The client side stays open until it is cancelled. */
    <Q, R> EtcdRequest open(MethodDescriptor<Q, R> method, Q request, Receiver<R> receiver) {
        return new Stream<>(method, receiver).send(request);
    }

    private Metadata headers() {
        Metadata headers = new Metadata();
        // Makes a member without a leader fail requests immediately and close streams that would otherwise hang.
        headers.put(HAS_LEADER, "true");
        String proof = token;
        if (proof != null) {
            headers.put(TOKEN, proof);
        }
        return headers;
    }

    /** Runs a task on the loop when the connection is lost. The connection must have been established. */
    void whenLost(Runnable task) {
        channel.notifyWhenStateChanged(ConnectivityState.READY, () -> loop.execute(task));
    }

    void close() {
        channel.shutdownNow();
    }

    private abstract class Request<Q, R> extends ClientCall.Listener<R> implements EtcdRequest {
        private final ClientCall<Q, R> call;
        private volatile boolean handedOver;

        Request(MethodDescriptor<Q, R> method, CallOptions options) {
            this.call = channel.newCall(method, options.withStreamTracerFactory(new ClientStreamTracer.Factory() {
                @Override
                public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
                    return new ClientStreamTracer() {
                        @Override
                        public void streamCreated(Attributes transport, Metadata sent) {
                            handedOver = true;
                        }
                    };
                }
            }));
        }

        void start(Q request, int replies, boolean more) {
            call.start(this, headers());
            call.request(replies);
            call.sendMessage(request);
            if (!more) {
                call.halfClose();
            }
        }

        void nextReply() {
            call.request(1);
        }

        @Override
        public void cancel() {
            call.cancel("cancelled by the client", null);
        }

        @Override
        public boolean maybeSent() {
            return handedOver;
        }
    }

    private final class Single<Q, R> extends Request<Q, R> {
        private final Consumer<EtcdReply<R>> onReply;
        private volatile @Nullable R response;

        Single(MethodDescriptor<Q, R> method, CallOptions options, Consumer<EtcdReply<R>> onReply) {
            super(method, options);
            this.onReply = onReply;
        }

        Single<Q, R> send(Q request) {
            start(request, 2, false);
            return this;
        }

        @Override
        public void onMessage(R message) {
            response = message;
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            EtcdReply<R> reply = new EtcdReply<>(status, response, maybeSent());
            loop.execute(() -> onReply.accept(reply));
        }
    }

    private final class Stream<Q, R> extends Request<Q, R> {
        private final Receiver<R> receiver;

        Stream(MethodDescriptor<Q, R> method, Receiver<R> receiver) {
            super(method, CallOptions.DEFAULT);
            this.receiver = receiver;
        }

        Stream<Q, R> send(Q request) {
            start(request, 1, true);
            return this;
        }

        @Override
        public void onMessage(R message) {
            loop.execute(() -> {
                receiver.onResponse(message);
                // Flow control: request the next message only after the loop has handled this one.
                nextReply();
            });
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            loop.execute(() -> receiver.onEnd(status));
        }
    }
}
