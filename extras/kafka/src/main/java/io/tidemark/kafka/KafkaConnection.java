package io.tidemark.kafka;

import io.tidemark.kafka.broker.Timers;
import io.tidemark.kafka.call.ClientSession;
import io.tidemark.kafka.call.ConnectionAge;
import io.tidemark.kafka.call.ConnectionControl;
import io.tidemark.kafka.call.ConnectionState;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.call.SaslLogin;
import io.tidemark.kafka.message.Api;
import io.tidemark.kafka.message.RequestReader;
import io.tidemark.kafka.records.LargeProduce;
import io.tidemark.text.LogText;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionHandler;
import io.tidemark.transport.ConnectionProblem;
import io.tidemark.transport.Frame;
import io.tidemark.transport.RawConnection;
import io.tidemark.transport.ReplyMemory;
import io.tidemark.wire.WireFormatException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's connection: dispatches requests and writes replies in order, with back pressure. Listener thread only,
 * except for {@link #wakeUp}.
 *
 * <p>Consecutive Produce requests overlap. Any other request runs alone, as in Kafka, so it sees the effects of earlier
 * ones. A request that must wait is copied, and only then does reading pause, because pausing costs system calls.
 */
final class KafkaConnection implements ConnectionHandler, ConnectionState, ConnectionControl {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaConnection.class);
    private static final int CALLS_MAX = 256;
    private static final int CALL_BYTES_MAX = 1024 * 1024;
    private static final int HEADER_BYTES_MIN = 8;
    private static final long RECHECK_MS_MAX = 64;

    private final KafkaListener listener;
    private final RawConnection socket;
    private final SaslLogin login;
    private final ConnectionMemory memory;
    private final ConnectionAge age;
    private final ArrayDeque<KafkaCall> calls = new ArrayDeque<>();
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private final Set<Timers.Timer> recheck = new HashSet<>();
    private final Set<Timers.Timer> drainTimeout = new HashSet<>();
    private @Nullable ClientSession session;
    private @Nullable ByteBuffer waiting;
    private @Nullable LargeProduce large;

    /** Whether the request that was received last has further parts. */
    private boolean hasPartsLeft;

    private long callBytes;
    private long chargedBytes;
    private long recheckMs = 1;
    private boolean isReading = true;
    private boolean isClosing;
    private boolean isDraining;
    private boolean isReleased;
    private boolean isLibrdkafka;
    private boolean isJavaClient;

    KafkaConnection(KafkaListener listener, RawConnection socket, ConnectionAge age) {
        this.age = age;
        this.listener = listener;
        this.socket = socket;
        this.login = new SaslLogin(listener.context().security(), socket, this);
        this.memory = new ConnectionMemory(listener.context().limits().clientMemory());
    }

    @Override
    public ConnectionAge age() {
        return age;
    }

    @Override
    public boolean isLibrdkafka() {
        return isLibrdkafka;
    }

    @Override
    public boolean isJavaClient() {
        return isJavaClient;
    }

    @Override
    public SaslLogin login() {
        return login;
    }

    @Override
    public ClientSession session() {
        if (session == null) {
            session = new ClientSession(
                    listener.broker(),
                    listener.timers(),
                    listener.connector(),
                    this,
                    login.principal(),
                    socket.remoteAddress());
        }
        return session;
    }

    @Override
    public ReplyMemory.Account replyMemory() {
        return socket.memory();
    }

    @Override
    public boolean isOpen() {
        return socket.isOpen();
    }

    @Override
    public boolean isReading() {
        return isReading;
    }

    @Override
    public void onOpen(Connection opened) {
        login.onOpen();
    }

    @Override
    public void onFrame(Connection from, Frame frame) {
        try {
            ByteBuffer request = RequestReader.bytesOf(frame);
            memory.keep(socket.takeReservation());
            recheckMs = 1;
            if (!socket.isOpen() && !listener.isFenced()) {
                dispatchAfterClose(takeWaiting());
            }
            hasPartsLeft = frame.bytesToFollow() > 0;
            if (hasPartsLeft && large == null) {
                large = new LargeProduce(listener.apis().produce(), header -> newCall(Api.PRODUCE, header, 0));
            }
            if (listener.isFenced()) {
                // Even a reply to ApiVersions would reset a Java client's backoff, and it would never ask elsewhere.
                close();
            } else if (!socket.isOpen()) {
                dispatchAfterClose(request);
            } else if (mayDispatch(request)) {
                dispatch(request);
                if (replyMemory().isShort()) {
                    // Otherwise the replies to all requests of this cycle would be held at once.
                    writeReplies();
                    socket.flush();
                }
            } else {
                waiting = ByteBuffer.allocate(request.remaining()).put(request).flip();
                if (!calls.isEmpty()) {
                    calls.getLast().onRequestBehind();
                }
            }
            frame.nextPartBytes(large == null || waiting != null ? 0 : large.nextPartBytes());
            applyBackPressure();
            schedule();
        } catch (RuntimeException | Error e) {
            fail(e);
        }
    }

    private boolean isProduce(ByteBuffer request) {
        return large != null || (request.remaining() >= Short.BYTES && request.getShort(0) == Api.PRODUCE.key());
    }

    private boolean mayDispatch(ByteBuffer request) {
        return listener.isServing()
                && !isClosing
                && (calls.isEmpty() || (calls.getLast().api() == Api.PRODUCE && isProduce(request)));
    }

    private @Nullable ByteBuffer takeWaiting() {
        ByteBuffer request = waiting;
        waiting = null;
        return request;
    }

    /** A producer with acks 0 disconnects as soon as it has written its last request. */
    private void dispatchAfterClose(@Nullable ByteBuffer request) {
        if (request != null && !isClosing && isProduce(request)) {
            dispatch(request);
            releaseCalls();
        }
    }

    private void dispatch(ByteBuffer request) {
        if (large != null) {
            dispatchPart(large, request);
            return;
        }
        RequestReader reader = listener.newReader(request);
        if (login.expectsBareToken()) {
            login.onBareToken(
                    reader.readArray(reader.remaining()), newCall(Api.SASL_AUTHENTICATE, new RequestHeaderData(), 0));
            return;
        }
        if (request.remaining() < HEADER_BYTES_MIN) {
            throw new WireFormatException("the request has no header: bytes=" + request.remaining());
        }
        short key = request.getShort(0);
        short version = request.getShort(Short.BYTES);
        ApiRegistry.Served<?> served = listener.apis().find(key);
        if (served != null && served.supports(version)) {
            dispatch(served, version, reader);
        } else if (key == Api.API_VERSIONS.key()) {
            // A reply in version 0 tells a newer client which version to use.
            newCall(Api.API_VERSIONS, new RequestHeaderData().setCorrelationId(request.getInt(Integer.BYTES)), 0)
                    .reply(listener.apis().versions().setErrorCode(Errors.UNSUPPORTED_VERSION.code()));
        } else {
            rejectUnsupported(key, version);
        }
    }

    private void dispatchPart(LargeProduce request, ByteBuffer part) {
        if (!login.permits(Api.PRODUCE) || login.expectsBareToken()) {
            reject(ConnectionProblem.NOT_AUTHENTICATED, "");
            return;
        }
        large = hasPartsLeft ? request : null;
        request.onPart(part, !hasPartsLeft);
    }

    private <R extends ApiMessage> void dispatch(ApiRegistry.Served<R> served, short version, RequestReader reader) {
        Api api = served.api();
        R request = served.requests().get();
        if (!login.permits(api)) {
            reject(ConnectionProblem.NOT_AUTHENTICATED, "");
        } else if (version < request.lowestSupportedVersion()) {
            rejectUnsupported(api.key(), version);
        } else {
            RequestHeaderData header = reader.decode(new RequestHeaderData(), api.requestHeaderVersion(version));
            reader.decode(request, version);
            if (request instanceof ApiVersionsRequestData client) {
                String software = client.clientSoftwareName() + " " + client.clientSoftwareVersion();
                isLibrdkafka = software.contains("rdkafka") || software.startsWith("confluent-kafka");
                isJavaClient = client.clientSoftwareName().equals("apache-kafka-java");
            }
            served.handler().handle(request, newCall(api, header, reader.heapBytes()));
        }
    }

    private KafkaCall newCall(Api api, RequestHeaderData header, long heapBytes) {
        KafkaCall call = new KafkaCall(this, api, header, heapBytes);
        calls.add(call);
        callBytes += heapBytes;
        return call;
    }

    @Override
    public void onRetained(long bytes) {
        callBytes += bytes;
    }

    /** A reply that the socket takes at once is never charged. */
    private void charge() {
        long bytes = callBytes
                + (waiting == null ? 0 : waiting.capacity())
                + (large == null ? 0 : large.heapBytes())
                + (session == null ? 0 : (long) session.callbacks() * ClientSession.CALLBACK_BYTES);
        replyMemory().add(bytes - chargedBytes);
        chargedBytes = bytes;
    }

    @Override
    public void run(Runnable callback) {
        if (socket.isOpen()) {
            try {
                callback.run();
                schedule();
            } catch (RuntimeException | Error e) {
                fail(e);
            }
        }
    }

    /** Makes the listener call {@link #advance} soon. Any thread. */
    @Override
    public void wakeUp() {
        if (schedule()) {
            listener.wakeUp();
        }
    }

    private boolean schedule() {
        boolean isNew = !isScheduled.getAndSet(true);
        if (isNew) {
            listener.onReady(this);
        }
        return isNew;
    }

    /** Takes the lanes' replies, writes the client's, and dispatches the request that waited for them. */
    void advance() {
        isScheduled.set(false);
        if (isReleased) {
            return;
        }
        try {
            if (session != null) {
                session.poll();
            }
            writeReplies();
            ByteBuffer next = waiting;
            if (next != null && socket.isOpen() && mayDispatch(next)) {
                waiting = null;
                dispatch(next);
                writeReplies();
            }
            socket.flush();
            if (isClosing) {
                close();
            }
            if (applyBackPressure()) {
                scheduleRecheck();
            }
        } catch (RuntimeException | Error e) {
            fail(e);
        }
        if (isDraining && (isClosing || !hasBacklog())) {
            release();
        }
    }

    private void writeReplies() {
        while (!calls.isEmpty() && calls.getFirst().writeTo(socket) && socket.isOpen()) {
            KafkaCall done = calls.removeFirst();
            callBytes -= done.heapBytes();
            done.release();
        }
    }

    /**
     * Pauses or resumes reading. Returns whether to check again later, because nothing signals that a lane has room or
     * has handled a request without a reply.
     */
    private boolean applyBackPressure() {
        // Lanes change these two at any time. A second read could miss the reason for a pause, which would never end.
        long queuedBytes = session == null ? 0 : session.unhandledBytes();
        memory.update(queuedBytes);
        boolean isShort = memory.isShort();
        charge();
        boolean isFull = calls.size() >= CALLS_MAX
                || callBytes >= CALL_BYTES_MAX
                || hasBacklog()
                || (isShort && (queuedBytes > 0 || !calls.isEmpty()))
                || (!calls.isEmpty() && replyMemory().isOverShare());
        isReading = waiting == null && !isFull && !isClosing;
        socket.setReading(isReading);
        return hasBacklog() || (queuedBytes > 0 && (calls.isEmpty() || isShort));
    }

    private void scheduleRecheck() {
        if (recheck.isEmpty()) {
            listener.timers().schedule(recheckMs, recheck, this::schedule);
            recheckMs = Math.min(RECHECK_MS_MAX, 2 * recheckMs);
        }
    }

    private boolean hasBacklog() {
        return session != null && session.hasBacklog();
    }

    @Override
    public void onReadComplete(Connection from) {
        // The duty cycle that follows writes the replies.
    }

    @Override
    public void onWritable(Connection from) {
        schedule();
    }

    @Override
    public void onEvicted() {
        isClosing = true;
        waiting = null;
        large = null;
        releaseCalls();
        if (session != null) {
            session.closeStates();
        }
    }

    @Override
    public boolean hasPendingRequests() {
        return !calls.isEmpty();
    }

    private void fail(Throwable cause) {
        if (cause instanceof OutOfMemoryError) {
            // Free memory before reporting, which needs some.
            close();
            onEvicted();
            socket.report(ConnectionProblem.OUT_OF_MEMORY, ", cause=" + cause);
            return;
        }
        LOG.debug("a Kafka request failed: peer={}", socket.remoteAddress(), cause);
        if (cause instanceof WireFormatException) {
            reject(ConnectionProblem.MALFORMED_REQUEST, ", cause=" + cause.getMessage());
        } else {
            StackTraceElement[] stack = cause.getStackTrace();
            reject(
                    ConnectionProblem.REQUEST_FAILED,
                    ", cause=" + LogText.escape(cause) + (stack.length == 0 ? "" : ", at=" + stack[0]));
        }
    }

    private void rejectUnsupported(short key, short version) {
        reject(ConnectionProblem.UNSUPPORTED_KAFKA_REQUEST, ", apiKey=" + key + ", version=" + version);
    }

    private void reject(ConnectionProblem problem, String details) {
        socket.report(problem, details);
        close();
    }

    @Override
    public void closeAfterReplies() {
        isClosing = true;
    }

    @Override
    public void close() {
        isClosing = true;
        socket.close();
    }

    @Override
    public void onClosed(Connection closed, @Nullable Throwable cause) {
        try {
            dispatchAfterClose(takeWaiting());
        } catch (RuntimeException | Error e) {
            fail(e);
        }
        if (isClosing || !hasBacklog()) {
            release();
        } else {
            isDraining = true;
            releaseCalls();
            listener.timers()
                    .schedule(listener.context().config().transferTimeout().toMillis(), drainTimeout, this::release);
            schedule();
        }
    }

    private void releaseCalls() {
        calls.forEach(KafkaCall::release);
        calls.clear();
        callBytes = 0;
    }

    /** Frees everything once the socket has closed. */
    void release() {
        isReleased = true;
        listener.onReleased(this);
        List.copyOf(recheck).forEach(Timers.Timer::cancel);
        List.copyOf(drainTimeout).forEach(Timers.Timer::cancel);
        releaseCalls();
        memory.close();
        if (session != null) {
            session.close();
            session = null;
        }
    }
}
