package io.tidemark.kafka.call;

import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.broker.NativeLink;
import io.tidemark.kafka.broker.Timers;
import io.tidemark.log.memory.Buffers;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.security.Principal;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.security.internal.Caller;
import io.tidemark.transport.Connection;
import io.tidemark.transport.Frame;
import io.tidemark.transport.local.ClientEnd;
import io.tidemark.transport.local.LocalConnector;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.WireFormatException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * An authenticated client, through which handlers send native requests with its rights. Listener thread only.
 *
 * <p>No callback runs after the client's connection has closed, and losing a lane closes that connection.
 */
public final class ClientSession {
    /** The state that a handler keeps until the connection closes. */
    public interface State {
        void close();
    }

    /** The estimate for a callback that waits for a lane, such as a watch. */
    public static final int CALLBACK_BYTES = 256;

    /** Lets the controller report its own timeout. */
    private static final long FORWARD_GRACE_MS = 5_000;

    private static final DirectBuffer NO_PAYLOAD = Buffers.empty();

    private final BrokerView broker;
    private final Timers listenerTimers;
    private final LocalConnector connector;
    private final ConnectionControl connection;
    private final Principal principal;
    private final String peer;
    private final @Nullable Caller caller;
    private final Map<Integer, LaneLink> links = new HashMap<>();
    private final List<ClientEnd> ends = new ArrayList<>();
    private final Map<Class<?>, State> states = new HashMap<>();
    private final Set<Timers.Timer> timers = new HashSet<>();

    public ClientSession(
            BrokerView broker,
            Timers listenerTimers,
            LocalConnector connector,
            ConnectionControl connection,
            Principal principal,
            String peer) {
        this.broker = broker;
        this.listenerTimers = listenerTimers;
        this.connector = connector;
        this.connection = connection;
        this.principal = principal;
        this.peer = peer;
        this.caller = broker.access().caller(principal, peer);
    }

    /** For replies built from the cluster image, which no lane checks. Logs no denial. */
    public boolean maySee(ResourceType type, String name) {
        return caller == null || caller.maySee(type, name);
    }

    /** Returns whether {@link #check} would pass. Logs no denial. */
    public boolean may(Right right, ResourceType type, String name) {
        return caller == null || caller.may(right, type, name);
    }

    boolean hasAllRights() {
        return caller == null;
    }

    /** Returns null if the client has the right. Otherwise logs the denial and returns its text. */
    public @Nullable String check(Right right, ResourceType type, String name) {
        return caller == null ? null : caller.check(right, type, name);
    }

    /** Sends the encoded request to a lane of this broker, and sets its correlation id. */
    public void send(int lane, MessageWriter request, Consumer<Frame> onReply) {
        send(lane, request, NO_PAYLOAD, 0, 0, onReply);
    }

    /** Also copies a payload. Without a callback, any reply is taken as an error and closes the connection. */
    public void send(
            int lane,
            MessageWriter request,
            DirectBuffer payload,
            int index,
            int length,
            @Nullable Consumer<Frame> onReply) {
        LaneLink link = links.get(lane);
        if (link == null) {
            link = new LaneLink(lane);
            links.put(lane, link);
            ends.add(link.end);
        }
        link.register(request, onReply);
        link.end.send(request.buffer(), 0, request.length(), payload, index, length);
    }

    /** Sends to another broker with this broker's rights. The caller must have authorized the request. */
    public void sendAsBroker(
            BrokerRegistration target,
            int lane,
            MessageWriter request,
            long timeoutMs,
            Consumer<Frame> onReply,
            Runnable onLost) {
        if (FrameDescriptor.frameLength(request.length(), 0) > FrameDescriptor.FRAME_LENGTH_MAX_DEFAULT) {
            throw new WireFormatException("the request is too large to forward: bytes=" + request.length());
        }
        broker.peers()
                .send(
                        target,
                        lane,
                        request,
                        timeoutMs,
                        frame -> connection.run(() -> onReply.accept(frame)),
                        () -> connection.run(onLost));
    }

    /** Has a lane authorize the command, and forwards it with the principal if another broker is the controller. */
    public void admin(AdminCommand command, Consumer<AdminReply> onReply) {
        command.encode(broker.writer(), 0);
        send(0, broker.writer(), frame -> {
            AdminReply reply = adminReply(frame);
            ClusterImage image = broker.image();
            BrokerRegistration controller = image.brokers().get(image.controllerBroker());
            if (reply.code() != ErrorCode.NOT_CONTROLLER
                    || controller == null
                    || controller.broker() == broker.config().brokerId()) {
                onReply.accept(reply);
                return;
            }
            command.withPrincipal(principal.name()).encode(broker.writer(), 0);
            sendAsBroker(
                    controller,
                    0,
                    broker.writer(),
                    Math.max(0, command.timeoutMs()) + FORWARD_GRACE_MS,
                    forwarded -> onReply.accept(adminReply(forwarded)),
                    () -> onReply.accept(AdminReply.of(
                            ErrorCode.NOT_CONTROLLER,
                            "no reply from the controller: brokerId=" + controller.broker())));
        });
    }

    private AdminReply adminReply(Frame frame) {
        return AdminReply.decode(broker.reader().adminReply(frame.buffer(), frame.headerIndex(), frame.headerLength()));
    }

    public Timers.Timer schedule(long delayMs, Runnable task) {
        return listenerTimers.schedule(delayMs, timers, () -> connection.run(task));
    }

    public <S extends State> S state(Class<S> type, Supplier<S> create) {
        return type.cast(states.computeIfAbsent(type, key -> create.get()));
    }

    /** Returns false while back pressure would keep the listener from seeing that the client has disconnected. */
    public boolean isReading() {
        return connection.isReading();
    }

    public void disconnect() {
        connection.close();
    }

    /** Delivers replies, and offers requests that the lanes had no room for. */
    public void poll() {
        // Callbacks may open further links.
        for (int i = 0; i < ends.size(); i++) {
            ClientEnd end = ends.get(i);
            end.poll();
            if (end.isClosed()) {
                connection.closeAfterReplies();
            }
        }
    }

    public boolean hasBacklog() {
        for (ClientEnd end : ends) {
            if (end.hasBacklog()) {
                return true;
            }
        }
        return false;
    }

    /** Returns the size of the requests that the lanes have not handled yet. */
    public long unhandledBytes() {
        long bytes = 0;
        for (ClientEnd end : ends) {
            bytes += end.unhandledBytes();
        }
        return bytes;
    }

    /** Returns the number of requests that wait for a lane's reply. */
    public int callbacks() {
        int count = 0;
        for (LaneLink link : links.values()) {
            count += link.callbacks();
        }
        return count;
    }

    public void closeStates() {
        List.copyOf(timers).forEach(Timers.Timer::cancel);
        states.values().forEach(State::close);
        states.clear();
    }

    public void close() {
        ends.forEach(ClientEnd::close);
        closeStates();
    }

    private final class LaneLink extends NativeLink {
        private final ClientEnd end;

        LaneLink(int lane) {
            super(lane, "");
            end = connector.connect(principal, peer, connection::wakeUp, this);
        }

        @Override
        public void onFrame(Connection from, Frame frame) {
            if (connection.isOpen()) {
                super.onFrame(from, frame);
            }
        }
    }
}
