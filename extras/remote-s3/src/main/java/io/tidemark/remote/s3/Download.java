package io.tidemark.remote.s3;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.function.Function;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/** The first bytes of a response. Closing it early drops the connection. Used by one thread at a time. */
final class Download extends InputStream {
    private final ResponseInputStream<GetObjectResponse> body;
    private final Function<Exception, IOException> failures;
    private final boolean isWholeBody;
    private long remaining;
    private boolean isClosed;

    /** The body must have at least {@code length} bytes. */
    Download(ResponseInputStream<GetObjectResponse> body, long length, Function<Exception, IOException> failures) {
        this.body = body;
        this.failures = failures;
        isWholeBody = Objects.equals(body.response().contentLength(), length);
        remaining = length;
    }

    @Override
    public int read() throws IOException {
        final byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int from, int length) throws IOException {
        Objects.checkFromIndexSize(from, length, into.length);
        if (isClosed) {
            throw new IOException("the stream is closed");
        }
        if (length == 0) {
            return 0;
        }
        if (remaining == 0) {
            return -1;
        }
        final int count;
        try {
            count = body.read(into, from, (int) Math.min(length, remaining));
        } catch (final IOException | RuntimeException e) {
            throw failures.apply(e);
        }
        if (count < 0) {
            throw failures.apply(new EOFException("the response ends early: missingBytes=" + remaining));
        }
        remaining -= count;
        return count;
    }

    @Override
    public void close() {
        if (isClosed) {
            return;
        }
        isClosed = true;
        if (remaining > 0 || !isWholeBody) {
            // Closing would read the rest, to use the connection again.
            body.abort();
            return;
        }
        try {
            body.close();
        } catch (final IOException | RuntimeException afterTheLastByte) {
            body.abort();
        }
    }
}
