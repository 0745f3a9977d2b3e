package io.tidemark.transport.http;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;

/** An HTTP client that can also send malformed and partial requests. */
public record RawHttp(InetSocketAddress address) {
    public record Reply(int status, String head, String body) {}

    public Reply get(String path) {
        return exchange(request(path));
    }

    static String request(String path) {
        return "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
    }

    Reply exchange(String request) {
        try (Socket socket = send(request)) {
            return read(socket);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Socket send(String text) throws IOException {
        Socket socket = new Socket();
        socket.setReceiveBufferSize(128 * 1024);
        socket.setSoTimeout((int) DEADLINE.toMillis());
        socket.connect(address);
        socket.getOutputStream().write(text.getBytes(UTF_8));
        return socket;
    }

    static Reply read(Socket socket) throws IOException {
        String[] parts = new String(socket.getInputStream().readAllBytes(), UTF_8).split("\r\n\r\n", 2);
        return new Reply(Integer.parseInt(parts[0].split(" ", 3)[1]), parts[0], parts[1]);
    }
}
