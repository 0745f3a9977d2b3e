package io.tidemark.remote.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.core.SdkGlobalTime;

/**
 * A relay that gives a server on loopback another clock. It rejects a request that is signed five minutes off that
 * clock, and dates every reply by it. A real server behind it accepts up to fifteen minutes off the machine's clock.
 */
final class OtherClock implements AutoCloseable {
    private static final Pattern SIGNED = Pattern.compile("\r\nX-Amz-Date: (\\w+)\r\n");
    private static final DateTimeFormatter SIGNED_FORMAT = DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmssX");
    private static final DateTimeFormatter DATE_FORMAT =
            DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.US);

    final AtomicInteger rejected = new AtomicInteger();
    volatile int minutesAhead;
    volatile String code = "RequestTimeTooSkewed";

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());

    OtherClock(int serverPort) throws IOException {
        run(() -> {
            while (true) {
                final Socket client = listener.accept();
                final Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort);
                client.setTcpNoDelay(true);
                server.setTcpNoDelay(true);
                run(() -> passRequests(client, server));
                run(() -> passReplies(server, client));
            }
        });
    }

    private void run(Callable<?> task) {
        var unused = threads.submit(task);
    }

    URI endpoint() {
        return URI.create("http://127.0.0.1:" + listener.getLocalPort());
    }

    private OffsetDateTime now() {
        return OffsetDateTime.now(ZoneOffset.UTC).plusMinutes(minutesAhead);
    }

    /** Both sides write all headers at once. Returns an empty string at the end. */
    private static String read(Socket from) throws IOException {
        final byte[] bytes = new byte[1 << 16];
        return new String(bytes, 0, Math.max(0, from.getInputStream().read(bytes)), ISO_8859_1);
    }

    private boolean passRequests(Socket client, Socket server) throws IOException {
        try (server) {
            for (String part = read(client); !part.isEmpty(); part = read(client)) {
                final Matcher signed = SIGNED.matcher(part);
                if (signed.find() && isSkewed(OffsetDateTime.parse(signed.group(1), SIGNED_FORMAT))) {
                    reject(client, part.startsWith("HEAD") ? "" : ScriptedServer.error(code, ""));
                    return false;
                }
                server.getOutputStream().write(part.getBytes(ISO_8859_1));
            }
            return true;
        }
    }

    private boolean isSkewed(OffsetDateTime signed) {
        return Duration.between(signed, now()).abs().toMinutes() >= 5;
    }

    private void reject(Socket client, String body) throws IOException {
        rejected.incrementAndGet();
        final String reply = "HTTP/1.1 403 Forbidden\r\nConnection: close\r\nDate: " + DATE_FORMAT.format(now())
                + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
        client.getOutputStream().write(reply.getBytes(ISO_8859_1));
        client.getInputStream().transferTo(OutputStream.nullOutputStream());
    }

    private boolean passReplies(Socket server, Socket client) throws IOException {
        try (client) {
            for (String part = read(server); !part.isEmpty(); part = read(server)) {
                final String dated = part.replaceAll("\r\nDate: [^\r]*", "\r\nDate: " + DATE_FORMAT.format(now()));
                client.getOutputStream().write(dated.getBytes(ISO_8859_1));
            }
            return true;
        }
    }

    @Override
    public void close() throws IOException {
        // The SDK starts every new client of this JVM with the last difference that it has seen.
        SdkGlobalTime.setGlobalTimeOffset(0);
        listener.close();
        threads.shutdownNow();
    }
}
