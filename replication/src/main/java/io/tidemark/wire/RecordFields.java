package io.tidemark.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import org.jetbrains.annotations.ApiStatus;

/** Reads and writes the fields of the records in the groups topic. */
@ApiStatus.Internal
public final class RecordFields {
    private RecordFields() {}

    public static boolean flag(ByteBuffer in) {
        return in.get() != 0;
    }

    public static String string(ByteBuffer in) {
        return new String(bytes(in), UTF_8);
    }

    public static byte[] bytes(ByteBuffer in) {
        int length = in.getInt();
        if (length < 0 || length > in.remaining()) {
            throw new BufferUnderflowException();
        }
        byte[] bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }

    /** Encodes a key or a value. */
    public static final class Output {
        private final ByteArrayOutputStream out = new ByteArrayOutputStream(64);

        public Output int32(int value) {
            out.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt(value).array());
            return this;
        }

        public Output int64(long value) {
            return int32((int) (value >>> Integer.SIZE)).int32((int) value);
        }

        public Output flag(boolean value) {
            out.write(value ? 1 : 0);
            return this;
        }

        public Output bytes(byte[] value) {
            int32(value.length);
            out.writeBytes(value);
            return this;
        }

        public Output string(String value) {
            return bytes(value.getBytes(UTF_8));
        }

        public byte[] toArray() {
            return out.toByteArray();
        }
    }
}
