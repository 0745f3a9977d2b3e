package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.internal.TlsCache;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** Sends and receives greetings. */
final class GreetingWire {
    static final long MAGIC = 0xd4d4_4d45_4d42_4552L;
    static final int TIMEOUT_MS = 3_000;

    private static final int BYTES_MAX = 8 * 1024;
    private static final int FRAME_BYTES = 20;

    /** The other side closed the connection without a reply, as one with other TLS files does. */
    @SuppressWarnings("serial")
    static final class Unanswered extends IOException {
        Unanswered(IOException cause) {
            super("the member does not reply to a greeting", cause);
        }
    }

    private GreetingWire() {}

    static Socket newSocket(@Nullable TlsCache tls) throws IOException {
        return tls == null ? new Socket() : new TlsPeerSockets(tls).createSSLSocket();
    }

    static void connect(Socket socket, Member to) throws IOException {
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MS);
        socket.connect(new InetSocketAddress(to.host(), to.electionPort()), TIMEOUT_MS);
        if (socket instanceof SSLSocket secure) {
            secure.startHandshake();
        }
    }

    /** Returns the greeting of a member, without being one. */
    static Greeting ask(Member member, @Nullable TlsCache tls) throws IOException {
        try (Socket socket = newSocket(tls)) {
            connect(socket, member);
            return exchange(socket, null);
        }
    }

    /** Sends a greeting, or an empty frame, and returns the reply. Reads nothing beyond it. */
    static Greeting exchange(Socket socket, @Nullable Greeting own) throws IOException {
        DataInputStream input = new DataInputStream(socket.getInputStream());
        long magic;
        try {
            write(socket, own);
            magic = input.readLong();
        } catch (EOFException | SocketException | SSLException closed) {
            throw new Unanswered(closed);
        }
        Greeting reply = magic == MAGIC ? readAfterMagic(input) : null;
        if (reply == null) {
            throw new IOException("the reply is not that of an embedded ZooKeeper");
        }
        return reply;
    }

    static void write(Socket socket, @Nullable Greeting own) throws IOException {
        byte[] body = own == null ? new byte[0] : own.encode();
        socket.getOutputStream()
                .write(ByteBuffer.allocate(FRAME_BYTES + body.length)
                        .putLong(MAGIC)
                        .putInt(0)
                        .putInt(body.length)
                        .put(body)
                        .putInt(-1)
                        .array());
    }

    /** Returns null for an empty frame. */
    static @Nullable Greeting readAfterMagic(DataInputStream input) throws IOException {
        input.skipNBytes(Integer.BYTES);
        int length = input.readInt();
        if (length < 0 || length > BYTES_MAX) {
            throw new IOException("a greeting has an invalid length: length=" + length);
        }
        byte[] body = new byte[length];
        input.readFully(body);
        input.skipNBytes(Integer.BYTES);
        try {
            return length == 0 ? null : Greeting.decode(body);
        } catch (IllegalArgumentException malformed) {
            throw new IOException("a greeting cannot be read: " + malformed.getMessage(), malformed);
        }
    }
}
