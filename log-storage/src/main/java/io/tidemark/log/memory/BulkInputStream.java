package io.tidemark.log.memory;

import java.io.IOException;
import java.io.InputStream;

/** A stream whose subclass implements only the read into an array. */
public abstract class BulkInputStream extends InputStream {
    protected BulkInputStream() {}

    @Override
    public abstract int read(byte[] into, int from, int length) throws IOException;

    @Override
    public final int read() throws IOException {
        final byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }
}
