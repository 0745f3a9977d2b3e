package io.tidemark.kafka.broker;

import io.tidemark.log.memory.Buffers;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.transport.Connection;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import io.tidemark.wire.MessageWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Native connections to other brokers. They have this broker's rights, so callers must authorize requests first. */
public final class PeerLinks {
    private static final long CONNECT_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(10);
    private static final int IN_FLIGHT_MAX = 4096;

    private record Target(String host, int port, int lane) {}

    private final Transport transport;
    private final Timers timers;
    private final Supplier<ClusterImage> image;
    private final Map<Target, Link> links = new HashMap<>();

    public PeerLinks(Transport transport, Timers timers, Supplier<ClusterImage> image) {
        this.transport = transport;
        this.timers = timers;
        this.image = image;
    }

    /** Runs exactly one of the callbacks. After {@code onLost}, the request may or may not have taken effect. */
    public void send(
            BrokerRegistration broker,
            int lane,
            MessageWriter request,
            long timeoutMs,
            Consumer<Frame> onReply,
            Runnable onLost) {
        Link link = links.computeIfAbsent(new Target(broker.host(), broker.port(), lane), Link::new);
        if (link.inFlight.size() >= IN_FLIGHT_MAX) {
            onLost.run();
        } else {
            link.send(request, timeoutMs, onReply, onLost);
        }
    }

    private final class Link extends NativeLink {
        private final Target target;
        private final Connection connection;
        private final List<byte[]> unsent = new ArrayList<>();
        private final Set<Timers.Timer> timeouts = new HashSet<>();
        private final Map<Timers.Timer, Runnable> inFlight = new LinkedHashMap<>();
        private boolean isAccepted;

        Link(Target target) {
            super(target.lane(), image.get().clusterId());
            this.target = target;
            this.connection = transport.connect(target.host(), target.port(), CONNECT_TIMEOUT_NS, this);
        }

        void send(MessageWriter request, long timeoutMs, Consumer<Frame> onReply, Runnable onLost) {
            Timers.Timer timeout = timers.schedule(timeoutMs, timeouts, connection::close);
            inFlight.put(timeout, onLost);
            register(request, frame -> {
                timeout.cancel();
                inFlight.remove(timeout);
                onReply.accept(frame);
            });
            unsent.add(request.copy());
            if (isAccepted) {
                flush();
            }
        }

        @Override
        public void onOpen(Connection opened) {
            super.onOpen(opened);
            opened.flush();
        }

        @Override
        public void onFrame(Connection from, Frame frame) {
            super.onFrame(from, frame);
            if (!isAccepted) {
                isAccepted = true;
                flush();
            }
        }

        private void flush() {
            unsent.forEach(bytes -> connection.send(Buffers.wrap(bytes), 0, bytes.length));
            unsent.clear();
            connection.flush();
        }

        @Override
        public void onClosed(Connection closed, @Nullable Throwable cause) {
            links.remove(target);
            inFlight.keySet().forEach(Timers.Timer::cancel);
            inFlight.values().forEach(Runnable::run);
        }
    }
}
