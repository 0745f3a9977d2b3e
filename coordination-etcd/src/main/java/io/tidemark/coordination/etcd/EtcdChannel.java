package io.tidemark.coordination.etcd;

import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.AuthenticateRequest;
import io.etcd.jetcd.api.AuthenticateResponse;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.spi.ClientLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC channel to one member. Resends a request only if its token was rejected or missing. Confined to the loop,
 * which receives replies in order.
 */
final class EtcdChannel {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> HAS_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    private static final int TOKEN_RENEWALS_MAX = 3;

    private final EtcdContext context;
    private final List<Consumer<Status>> awaitingToken = new ArrayList<>();
    private final ManagedChannel channel;
    private final ClientLoop loop;
    private final EtcdAddress.Member member;
    private @Nullable String token;

    EtcdChannel(ManagedChannel channel, EtcdContext context, EtcdAddress.Member member) {
        this.channel = channel;
        this.context = context;
        this.loop = context.loop();
        this.member = member;
    }

    EtcdAddress.Member member() {
        return member;
    }

    /**
     * Obtains a token if one is needed. Concurrent callers share one request.
     *
     * @throws CoordinationException if the password cannot be read
     */
    void authenticate(Consumer<Status> onDone) {
        Optional<Credentials> credentials = context.config().credentials();
        if (credentials.isEmpty()) {
            onDone.accept(Status.OK);
            return;
        }
        if (awaitingToken.isEmpty()) {
            AuthenticateRequest request = EtcdTls.authentication(credentials.get());
            new Single<>(AuthGrpc.getAuthenticateMethod(), deadlineAfter(connectTimeoutNs()), this::authenticated)
                    .send(request);
        }
        awaitingToken.add(onDone);
    }

    private void authenticated(EtcdReply<AuthenticateResponse> reply) {
        Status status = EtcdErrors.isAuthOff(reply.status()) ? Status.OK : reply.status();
        if (status.isOk()) {
            AuthenticateResponse response = reply.value();
            token = response == null ? null : response.getToken();
        }
        List<Consumer<Status>> waiting = List.copyOf(awaitingToken);
        awaitingToken.clear();
        waiting.forEach(each -> each.accept(status));
    }

    /** Checks that the member serves a quorum read. */
    void probe(Consumer<Status> onDone) {
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(context.keys().below(Key.ROOT).from())
                .setCountOnly(true)
                .build();
        call(KVGrpc.getRangeMethod(), request, connectTimeoutNs(), reply -> {
            RangeResponse response = reply.value();
            if (response != null) {
                context.observeRevision(response.getHeader().getRevision());
            }
            // The user may be authorized for only some keys, so let each call succeed or fail individually.
            onDone.accept(reply.status().getCode() == Status.Code.PERMISSION_DENIED ? Status.OK : reply.status());
        });
    }

    private long connectTimeoutNs() {
        return context.config().connectTimeout().toNanos();
    }

    private static CallOptions deadlineAfter(long timeoutNs) {
        return CallOptions.DEFAULT.withDeadlineAfter(timeoutNs, TimeUnit.NANOSECONDS);
    }

    /** Receives the replies of a stream, on the loop. */
    interface Receiver<R> {
        void onResponse(R response);

        void onEnd(Status status);
    }

    /** Sends a request that has a single reply. {@code onReply} runs on the loop. */
    <Q, R> EtcdRequest call(MethodDescriptor<Q, R> method, Q request, long timeoutNs, Consumer<EtcdReply<R>> onReply) {
        CallOptions options = deadlineAfter(timeoutNs);
        TokenRenewing<R> sent =
                new TokenRenewing<>(ended -> new Single<>(method, options, ended).send(request), onReply);
        sent.send();
        return sent;
    }

    /** Opens a stream with one request and many replies. The client side stays open until it is cancelled. */
    <Q, R> EtcdRequest open(MethodDescriptor<Q, R> method, Q request, Receiver<R> receiver) {
        return new Stream<>(method, receiver).send(request);
    }

    private Metadata headers(boolean withToken) {
        Metadata headers = new Metadata();
        // Makes a member without a leader fail requests immediately and close streams that would otherwise hang.
        headers.put(HAS_LEADER, "true");
        String proof = token;
        if (withToken && proof != null) {
            headers.put(TOKEN, proof);
        }
        return headers;
    }

    /** Runs a task on the loop when the connection is lost. The connection must have been established. */
    void whenLost(Runnable task) {
        channel.notifyWhenStateChanged(ConnectivityState.READY, () -> {
            try {
                loop.execute(task);
            } catch (RuntimeException | Error lost) {
                loop.fault(lost);
            }
        });
    }

    void close() {
        channel.shutdownNow();
    }

    /** A request that is repeated with a new token. The channel stays open, so other requests are unaffected. */
    private final class TokenRenewing<R> implements EtcdRequest {
        private final Function<Consumer<EtcdReply<R>>, EtcdRequest> sender;
        private final Consumer<EtcdReply<R>> onReply;
        private volatile @Nullable EtcdRequest inFlight;
        private boolean cancelled;
        private int renewals;

        TokenRenewing(Function<Consumer<EtcdReply<R>>, EtcdRequest> sender, Consumer<EtcdReply<R>> onReply) {
            this.sender = sender;
            this.onReply = onReply;
        }

        /** Returns false if the request was cancelled. */
        synchronized boolean send() {
            if (!cancelled) {
                String used = token;
                inFlight = sender.apply(reply -> ended(reply, used));
            }
            return !cancelled;
        }

        private void ended(EtcdReply<R> received, @Nullable String usedToken) {
            // Authentication was off at the login. etcd now sees no user, or the one in the client's certificate.
            boolean lacksToken = usedToken == null
                    && context.config().credentials().isPresent()
                    && EtcdErrors.isDeniedByAuth(received.status());
            EtcdReply<R> reply = lacksToken
                    ? new EtcdReply<>(EtcdErrors.missingToken(received.status()), null, received.maybeSent())
                    : received;
            if (!EtcdErrors.isStaleToken(reply.status()) || renewals == TOKEN_RENEWALS_MAX) {
                onReply.accept(reply);
                return;
            }
            renewals++;
            inFlight = null;
            Consumer<Status> resend = status -> {
                if (!status.isOk() || !send()) {
                    onReply.accept(reply);
                }
            };
            if (!Objects.equals(usedToken, token)) {
                resend.accept(Status.OK);
                return;
            }
            try {
                authenticate(resend);
            } catch (CoordinationException unreadablePassword) {
                // The caller reconnects, which reports the cause.
                onReply.accept(reply);
            }
        }

        @Override
        public synchronized void cancel() {
            cancelled = true;
            EtcdRequest sent = inFlight;
            if (sent != null) {
                sent.cancel();
            }
        }

        @Override
        public boolean maybeSent() {
            EtcdRequest sent = inFlight;
            return sent != null && sent.maybeSent();
        }
    }

    private abstract class Request<Q, R> extends ClientCall.Listener<R> implements EtcdRequest {
        private final ClientCall<Q, R> call;
        private final boolean withToken;
        private volatile boolean handedOver;

        Request(MethodDescriptor<Q, R> method, CallOptions options) {
            // Some etcd versions reject even an authentication request that carries an expired token.
            this.withToken = !method.equals(AuthGrpc.getAuthenticateMethod());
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
            call.start(this, headers(withToken));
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
            try {
                EtcdReply<R> reply = new EtcdReply<>(status, response, maybeSent());
                loop.execute(() -> onReply.accept(reply));
            } catch (RuntimeException | Error lost) {
                loop.fault(lost);
            }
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
            try {
                loop.execute(() -> receiver.onEnd(status));
            } catch (RuntimeException | Error lost) {
                loop.fault(lost);
            }
        }
    }
}
