package io.tidemark.kafka.call;

import io.tidemark.kafka.message.Api;
import io.tidemark.kafka.message.EncodedReply;
import io.tidemark.kafka.message.SliceRecords;
import io.tidemark.transport.RawConnection;
import io.tidemark.transport.ReplyMemory;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** One request, from its arrival until its reply is written. Listener thread only. */
public final class KafkaCall {
    /** For requests without a timeout. */
    public static final int DEFAULT_TIMEOUT_MS = 15_000;

    /** The estimate for a partition's records in a reply, which stay in the log. */
    private static final int RECORDS_BYTES = 256;

    private final ConnectionState connection;
    private final Api api;
    private final RequestHeaderData header;
    private final List<SliceRecords> records = new ArrayList<>();
    private long heapBytes;
    private @Nullable EncodedReply reply;
    private @Nullable Runnable whenRequestBehind;
    private boolean isComplete;

    public KafkaCall(ConnectionState connection, Api api, RequestHeaderData header, long heapBytes) {
        this.connection = connection;
        this.api = api;
        this.header = header;
        this.heapBytes = heapBytes;
    }

    public Api api() {
        return api;
    }

    public short version() {
        return header.requestApiVersion();
    }

    public String clientId() {
        return Objects.requireNonNullElse(header.clientId(), "");
    }

    public ClientSession session() {
        return connection.session();
    }

    public ConnectionAge age() {
        return connection.age();
    }

    public boolean isLibrdkafka() {
        return connection.isLibrdkafka();
    }

    public boolean isJavaClient() {
        return connection.isJavaClient();
    }

    public SaslLogin login() {
        return connection.login();
    }

    /** Returns empty records for the reply. Their leases end with this call, whether or not they are sent. */
    public SliceRecords newRecords() {
        SliceRecords created = new SliceRecords();
        records.add(created);
        return created;
    }

    /** Encodes the reply, which is sent after those of all earlier requests. */
    public void reply(ApiMessage response) {
        complete(EncodedReply.of(header.correlationId(), api.hasTaggedReplyHeader(version()), response, version()));
    }

    /** Sets what to do if the connection's next request arrives before this call is complete. */
    public void whenRequestBehind(Runnable action) {
        whenRequestBehind = action;
    }

    /** Notes that the connection's next request has arrived, and waits for this call. */
    public void onRequestBehind() {
        if (whenRequestBehind != null) {
            whenRequestBehind.run();
        }
    }

    /** Completes a request that has no reply. */
    public void noReply() {
        complete(null);
    }

    void complete(@Nullable EncodedReply encoded) {
        if (isComplete) {
            throw new IllegalStateException("the request is already complete: api=" + api);
        }
        isComplete = true;
        reply = encoded;
        whenRequestBehind = null;
        // The reply replaces the decoded request and the handler's state.
        retain((encoded == null ? 0 : encoded.heapBytes()) + (long) records.size() * RECORDS_BYTES - heapBytes);
    }

    /** Charges bytes to the broker's reply budget until this call is complete. */
    public void retain(long bytes) {
        heapBytes += bytes;
        connection.onRetained(bytes);
    }

    public ReplyMemory.Account replyMemory() {
        return connection.replyMemory();
    }

    public long heapBytes() {
        return heapBytes;
    }

    /** Writes as much of the reply as the socket takes, and returns whether nothing remains. */
    public boolean writeTo(RawConnection socket) {
        return isComplete && (reply == null || reply.writeTo(socket));
    }

    public void release() {
        records.forEach(SliceRecords::clear);
    }
}
