package io.tidemark.transport;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.tidemark.text.LogText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds out what listens at a configured address that gives no usable reply. Blocks, and sends only read-only requests
 * without credentials.
 */
public final class PortProbe {
    /** How long to wait for a usable reply before probing. */
    public static final Duration DELAY = Duration.ofSeconds(2);

    private static final int TIMEOUT_MS = 500;

    /** Each silent address of a name takes time from the caller's wait. */
    private static final int ADDRESSES_MAX = 3;

    private static final int REPLY_BYTES_MAX = 1024;
    private static final Pattern ADDRESS = Pattern.compile("\\[?(.+?)]?:(\\d{1,5})");
    private static final Pattern COORDINATION = Pattern.compile("(?i)(zk|etcd)://([^/?@]+)([/?].*)?");
    private static final String HTTP_REQUEST = "GET /version HTTP/1.0\r\n\r\n";
    private static final String ZOOKEEPER_REQUEST = "srvr";
    /** ApiVersions version 0, with the correlation id "port" and an empty client id. */
    private static final String KAFKA_REQUEST = "\0\0\0\n\0\022\0\0port\0\0";

    /** What a reply identifies, most specific first. */
    private enum Service {
        NATIVE("a broker's native port", "HTTP/.*" + ForeignProtocols.NATIVE_PORT),
        KAFKA_PORT("a broker's Kafka port", "HTTP/.*" + ForeignProtocols.KAFKA_PORT),
        STATUS_PAGE("a broker's status page (HTTP)", "HTTP/.*Server: tidemark\r"),
        ETCD("etcd", "HTTP/.*\"etcdserver\""),
        HTTP("an HTTP server", "HTTP/"),
        ZOOKEEPER("ZooKeeper", "Zookeeper version|This ZooKeeper|srvr is not executed"),
        KAFKA("a Kafka broker", "....port");

        private final String description;
        private final Pattern reply;

        Service(String description, String reply) {
            this.description = description;
            this.reply = Pattern.compile(reply, Pattern.DOTALL);
        }
    }

    private PortProbe() {}

    /** Returns whether a wait with this time limit leaves time to probe. */
    public static boolean fitsIn(Duration timeout) {
        return timeout.compareTo(DELAY.multipliedBy(2)) >= 0;
    }

    /** Waits up to {@link #DELAY}, and returns whether the reply is still pending. Keeps the interrupt status. */
    public static boolean isLate(Future<?> reply) {
        try {
            reply.get(DELAY.toMillis(), TimeUnit.MILLISECONDS);
            return false;
        } catch (TimeoutException late) {
            return true;
        } catch (ExecutionException reportedByTheCaller) {
            return false;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Returns an explanation if it is certain that none of these HOST:PORT addresses is a broker's native port. */
    public static Optional<String> wrongBrokerPorts(List<String> addresses) {
        return wrongPorts(addresses, Service.NATIVE)
                .map(found -> found + "; use a broker's native port (its key port, or address= in its ready line),"
                        + " or a coordination URI such as zk://HOST:PORT/PATH or etcd://HOST:PORT/PATH");
    }

    /** Returns an explanation if it is certain that no address of a ZooKeeper or etcd URI has that service. */
    public static Optional<String> wrongCoordinationPorts(String uri) {
        final Matcher parts = COORDINATION.matcher(uri);
        if (!parts.matches()) {
            return Optional.empty();
        }
        final Service expected = parts.group(1).equalsIgnoreCase("zk") ? Service.ZOOKEEPER : Service.ETCD;
        return wrongPorts(List.of(parts.group(2).split(",", -1)), expected)
                .map(found -> found + "; the coordination URI needs the client port of " + expected.description);
    }

    private static Optional<String> wrongPorts(List<String> addresses, Service expected) {
        final StringJoiner found = new StringJoiner(", ", "wrong port: ", "");
        for (String address : addresses) {
            final Optional<Service> service = otherService(address, expected);
            if (service.isEmpty()) {
                return Optional.empty();
            }
            found.add(LogText.escape(address) + " is " + service.get().description);
        }
        return Optional.of(found.toString());
    }

    /** Returns what listens at HOST:PORT, if no address of the host has the expected service. */
    private static Optional<Service> otherService(String address, Service expected) {
        final Matcher parts = ADDRESS.matcher(address);
        if (!parts.matches()) {
            return Optional.empty();
        }
        try {
            final int port = Integer.parseInt(parts.group(2));
            final Map<Class<?>, Boolean> isIdentifiedByFamily = new HashMap<>();
            Optional<Service> first = Optional.empty();
            final InetAddress[] hosts = InetAddress.getAllByName(parts.group(1));
            if (hosts.length > ADDRESSES_MAX) {
                return Optional.empty();
            }
            for (InetAddress host : hosts) {
                final Optional<Service> found = identify(new InetSocketAddress(host, port), expected);
                if (found.isPresent() && mayBe(found.get(), expected)) {
                    return Optional.empty();
                }
                isIdentifiedByFamily.merge(host.getClass(), found.isPresent(), Boolean::logicalAnd);
                first = first.or(() -> found);
            }
            // A server often listens on only one of the IPv4 and IPv6 addresses of its host.
            return isIdentifiedByFamily.containsValue(true) ? first : Optional.empty();
        } catch (UnknownHostException | IllegalArgumentException unusable) {
            return Optional.empty();
        }
    }

    /** A proxy in front of etcd may reply with any HTTP status. */
    private static boolean mayBe(Service found, Service expected) {
        return found == expected || (expected == Service.ETCD && found == Service.HTTP);
    }

    private static Optional<Service> identify(InetSocketAddress target, Service expected) {
        // The expected service gets a request that it understands first.
        final List<String> requests = expected == Service.ZOOKEEPER
                ? List.of(ZOOKEEPER_REQUEST, HTTP_REQUEST, KAFKA_REQUEST)
                : List.of(HTTP_REQUEST, ZOOKEEPER_REQUEST, KAFKA_REQUEST);
        try {
            for (String request : requests) {
                final String reply = ask(target, request);
                for (Service service : Service.values()) {
                    if (service.reply.matcher(reply).lookingAt()) {
                        return Optional.of(service);
                    }
                }
            }
            return Optional.empty();
        } catch (IOException unreachable) {
            return Optional.empty();
        }
    }

    /** Returns what arrives until the connection ends or the time is up. */
    private static String ask(InetSocketAddress target, String request) throws IOException {
        final ByteArrayOutputStream reply = new ByteArrayOutputStream();
        try (Socket socket = new Socket()) {
            socket.connect(target, TIMEOUT_MS);
            socket.setSoTimeout(TIMEOUT_MS);
            try {
                socket.getOutputStream().write(request.getBytes(ISO_8859_1));
                final InputStream input = socket.getInputStream();
                final byte[] chunk = new byte[REPLY_BYTES_MAX];
                // The head and the body of a reply may arrive separately.
                for (int reads = 0; reads < 3; reads++) {
                    reply.write(chunk, 0, Math.max(0, input.read(chunk)));
                }
            } catch (SocketTimeoutException | SocketException ended) {
                return reply.toString(ISO_8859_1);
            }
        }
        return reply.toString(ISO_8859_1);
    }
}
