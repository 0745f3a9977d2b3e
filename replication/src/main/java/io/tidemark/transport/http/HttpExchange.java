package io.tidemark.transport.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;

/** One connection, which serves one request. Server thread only. */
final class HttpExchange extends SimpleChannelInboundHandler<HttpObject> {
    private static final int HEADER_BYTES_MAX = 16 * 1024;
    private static final int INPUT_BYTES_MAX = 2 * 1024 * 1024;
    private static final String MALFORMED = "malformed request; this port serves plain HTTP/1.1";
    private static final Pattern ORIGIN = Pattern.compile("^https?://[^/]*");

    private final SocketChannel channel;
    private final HttpConnections connections;
    private final Function<String, CompletionStage<HttpReply>> routes;
    private final Executor renderer;
    private final Consumer<Throwable> onFailure;
    private boolean hasRequest;
    private boolean isHead;
    private boolean hasReplied;

    HttpExchange(
            SocketChannel channel,
            HttpConnections connections,
            Function<String, CompletionStage<HttpReply>> routes,
            Executor renderer,
            Consumer<Throwable> onFailure) {
        this.onFailure = onFailure;
        this.renderer = renderer;
        this.channel = channel;
        this.connections = connections;
        this.routes = routes;
    }

    void start() {
        connections.opened(this);
        channel.closeFuture().addListener(closed -> connections.closed(this));
        channel.pipeline()
                .addLast(
                        new InputLimit(),
                        new HttpRequestDecoder(new HttpDecoderConfig().setMaxHeaderSize(HEADER_BYTES_MAX)),
                        new HttpResponseEncoder(),
                        this);
    }

    void close() {
        ChannelFuture unused = channel.close();
        if (!channel.isOpen()) {
            // The listener is missing if there was no memory for it.
            connections.closed(this);
        }
    }

    private void fail(Throwable failure) {
        try {
            onFailure.accept(failure);
        } finally {
            close();
        }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject message) {
        if (hasRequest || !channel.isOpen() || !(message instanceof HttpRequest request)) {
            return;
        }
        hasRequest = true;
        isHead = request.method().equals(HttpMethod.HEAD);
        connections.requested(this);
        Throwable malformed = request.decoderResult().cause();
        if (malformed instanceof TooLongHttpHeaderException) {
            send(HttpReply.error(431, "the headers are too large: bytesMax=" + HEADER_BYTES_MAX));
        } else if (malformed instanceof TooLongHttpLineException) {
            send(HttpReply.error(414, "the request line is too long"));
        } else if (malformed != null) {
            send(HttpReply.error(400, MALFORMED));
        } else if (!isHead && !request.method().equals(HttpMethod.GET)) {
            send(HttpReply.error(405, "this server is read-only; use GET or HEAD"));
        } else {
            String path = new QueryStringDecoder(ORIGIN.matcher(request.uri()).replaceFirst("")).rawPath();
            routes.apply(path).thenAcceptAsync(this::sendOrFail, channel.eventLoop());
        }
    }

    /** The future would hide the failure, and leave the client waiting. */
    private void sendOrFail(HttpReply reply) {
        try {
            send(reply);
        } catch (RuntimeException | Error e) {
            fail(e);
        }
    }

    private void send(HttpReply reply) {
        if (!channel.isOpen()) {
            return;
        }
        connections.sending(this, reply);
        HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(reply.status));
        head.headers()
                .set("Server", "tidemark")
                .set("Content-Type", reply.contentType)
                .set("Content-Length", reply.length)
                .set("Content-Security-Policy", reply.securityPolicy)
                .set("X-Content-Type-Options", "nosniff")
                .set("Cache-Control", "no-store")
                .set("Allow", "GET, HEAD")
                .set("Connection", "close");
        ChannelFuture unused = channel.write(head);
        if (isHead) {
            sendEnd();
        } else {
            sendRest(reply.new Reader(), reply.isStreamed() ? renderer : channel.eventLoop());
        }
    }

    /** A chunk is rendered only when the socket has taken the previous one. */
    private void sendRest(HttpReply.Reader body, Executor reader) {
        if (!body.hasNext()) {
            sendEnd();
            return;
        }
        var unused = CompletableFuture.supplyAsync(body::next, reader)
                .whenCompleteAsync(
                        (chunk, failure) -> {
                            if (failure == null) {
                                sendChunk(chunk, () -> sendRest(body, reader));
                            } else {
                                fail(failure);
                            }
                        },
                        channel.eventLoop());
    }

    private void sendChunk(byte[] chunk, Runnable next) {
        channel.writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(chunk)))
                .addListener(sent -> {
                    if (sent.isSuccess()) {
                        connections.progressed(this);
                        next.run();
                    } else {
                        close();
                    }
                });
    }

    private void sendEnd() {
        channel.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT).addListener(sent -> finish(sent.isSuccess()));
    }

    /** Leaves the close to the client: closing with unread input resets the connection, which can discard the reply. */
    private void finish(boolean isSent) {
        hasReplied = true;
        if (isSent && !channel.isInputShutdown()) {
            connections.idle(this);
            ChannelFuture unused = channel.shutdownOutput();
        } else {
            close();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent && (!hasRequest || hasReplied)) {
            close();
        }
    }

    @Override
    @SuppressWarnings("deprecation") // Deprecated for outbound handlers only.
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof Error) {
            fail(cause);
        } else {
            close();
        }
    }

    /** The first six bytes of a native, Kafka, ZooKeeper or TLS client have a control character. */
    private static boolean isBinary(ByteBuf bytes) {
        int length = Math.min(6, bytes.readableBytes());
        return bytes.forEachByte(bytes.readerIndex(), length, value -> value < 0 || value >= '\t') >= 0;
    }

    /** Discards what follows the request's headers, and closes a connection that keeps sending. */
    private final class InputLimit extends ChannelInboundHandlerAdapter {
        private long received;

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ByteBuf bytes = (ByteBuf) message;
            received += bytes.readableBytes();
            if (hasRequest) {
                bytes.release();
            } else if (received == bytes.readableBytes() && isBinary(bytes)) {
                // The decoder would wait for the end of a line.
                bytes.release();
                hasRequest = true;
                connections.requested(HttpExchange.this);
                send(HttpReply.error(400, MALFORMED));
            } else {
                context.fireChannelRead(bytes);
            }
            if (received > INPUT_BYTES_MAX) {
                close();
            }
        }
    }
}
