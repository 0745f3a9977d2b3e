package io.tidemark.log.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.testing.TestSeed;
import java.io.StringWriter;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.CharBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Calls every method of the buffer interfaces on both implementations, with the same valid and invalid arguments. */
@Tag("flag")
@Tag("slow")
class SafeBufferPropertyTest {
    private static final int ROUNDS = Boolean.getBoolean("tidemark.long") ? 30_000 : 1_000;
    private static final int CALLS = 30;
    private static final List<String> TEXTS = List.of(
            "",
            "-",
            "+1",
            "-0",
            "007",
            "2147483647",
            "2147483648",
            "-2147483648",
            "-2147483649",
            "00000000001",
            "9223372036854775807",
            "9223372036854775808",
            "-9223372036854775808",
            "-9223372036854775809",
            "12a4",
            "two pears",
            "Gr\u00fc\u00dfe \ud83c\udf50",
            "\ud83c");

    @Test
    void shouldBehaveLikeAgronasBuffers() throws ReflectiveOperationException {
        final List<Method> methods = Stream.concat(
                        Stream.of(MutableDirectBuffer.class.getMethods()),
                        Stream.of(Object.class.getMethod("equals", Object.class), Object.class.getMethod("hashCode")))
                .filter(method -> !method.toString().matches(".*(addressOffset|wrap\\(long).*"))
                .sorted(Comparator.comparing(Method::toString))
                .toList();
        final Set<String> neverReturned =
                methods.stream().map(Method::toString).collect(Collectors.toCollection(TreeSet::new));
        final SplittableRandom random = new SplittableRandom(TestSeed.get());
        for (int round = 0; round < ROUNDS; round++) {
            final long seed = random.nextLong();
            final Side agrona = new Side(seed, false);
            final Side safe = new Side(seed, true);
            for (int call = 0; call < CALLS; call++) {
                final Method method = methods.get(random.nextInt(methods.size()));
                final String expected = agrona.call(method);
                assertEquals(expected, safe.call(method), method::toString);
                if (expected.startsWith("returned")) {
                    neverReturned.remove(method.toString());
                }
            }
        }
        assertEquals(Set.of(), neverReturned);
    }

    /** A buffer of one implementation, and all the memory that its calls have seen. */
    private static final class Side {
        private final SplittableRandom random;
        private final boolean isSafe;
        private final List<ByteBuffer> memories = new ArrayList<>();
        private final MutableDirectBuffer buffer;

        Side(long seed, boolean isSafe) {
            this.random = new SplittableRandom(seed);
            this.isSafe = isSafe;
            if (random.nextInt(5) == 0) {
                final int capacity = random.nextInt(40);
                buffer = isSafe ? new SafeBuffer(capacity) : new ExpandableArrayBuffer(capacity);
            } else {
                buffer = newBuffer(isSafe, false);
            }
        }

        /** Returns the outcome and the state afterwards. */
        String call(Method method) throws IllegalAccessException {
            final String name = method.getName();
            // Agrona writes to read-only memory, and reveals its array.
            if (isReadOnly() && name.matches("put.*|setMemory|byteArray|wrapAdjustment")) {
                return "skipped";
            }
            if (buffer.byteBuffer() != null) {
                disturb(buffer.byteBuffer());
            }
            final Object[] arguments = Stream.of(method.getParameterTypes())
                    .map(type -> argument(type, name))
                    .toArray();
            final String text = TEXTS.get(random.nextInt(TEXTS.size()));
            if (name.startsWith("parse")
                    && !isReadOnly()
                    && text.length() < buffer.capacity()
                    && random.nextInt(4) > 0) {
                arguments[0] = 1;
                arguments[1] = buffer.putStringWithoutLengthAscii(1, text);
            }
            String outcome;
            try {
                outcome = "returned " + describe(method.invoke(buffer, arguments));
            } catch (final InvocationTargetException e) {
                outcome = "threw "
                        + (e.getCause() instanceof IndexOutOfBoundsException
                                ? "out of bounds"
                                : e.getCause().getClass());
            }
            return outcome
                    + Stream.of(arguments).map(Side::describe).toList()
                    + describe(buffer)
                    + memories.stream().map(Side::describe).toList();
        }

        private boolean isReadOnly() {
            return buffer.byteBuffer() != null && buffer.byteBuffer().isReadOnly();
        }

        private Object argument(Class<?> type, String method) {
            final boolean isWritten = method.equals("getBytes");
            // Agrona's result for a negative natural number is undefined.
            final boolean isNatural = method.startsWith("putNatural");
            final String text = random.nextInt(10) == 0 ? null : TEXTS.get(random.nextInt(TEXTS.size()));
            return switch (type.getSimpleName()) {
                case "int" -> isNatural ? random.nextInt(1 << random.nextInt(12)) : index();
                case "long" -> random.nextLong(isNatural ? 0 : Long.MIN_VALUE, Long.MAX_VALUE) >> random.nextInt(64);
                case "short" -> (short) random.nextInt();
                case "char" -> (char) random.nextInt();
                case "byte" -> (byte) random.nextInt();
                case "float" -> (float) random.nextGaussian();
                case "double" -> random.nextGaussian();
                case "ByteOrder" -> order();
                case "String" -> text;
                case "CharSequence" -> text == null ? null : CharBuffer.wrap(text);
                case "Appendable" -> new StringWriter();
                case "byte[]" -> buffer.byteBuffer() == null && random.nextBoolean() ? buffer.byteArray() : bytes();
                case "ByteBuffer" ->
                    buffer.byteBuffer() != null && !isReadOnly() && random.nextBoolean()
                            ? buffer.byteBuffer()
                            : byteBuffer(isWritten);
                case "DirectBuffer", "MutableDirectBuffer" -> other(random.nextBoolean() && isSafe, isWritten);
                case "Object" -> other(isSafe, false);
                default -> throw new AssertionError(type);
            };
        }

        private int index() {
            return switch (random.nextInt(16)) {
                case 0 -> -1 - random.nextInt(9);
                case 1 -> random.nextBoolean() ? Integer.MAX_VALUE : Integer.MIN_VALUE;
                case 2, 3, 4 -> buffer.capacity() + 1 - random.nextInt(10);
                default -> random.nextInt(1 << random.nextInt(6));
            };
        }

        /** Returns the buffer itself, an overlapping view, a nearly equal copy or an unrelated buffer. */
        private DirectBuffer other(boolean isSafeClass, boolean isWritten) {
            final int kind = isWritten && isReadOnly() ? 3 : random.nextInt(4);
            if (kind == 0) {
                return buffer;
            }
            if (kind == 1) {
                final MutableDirectBuffer view = empty(isSafe);
                final int from = Math.min(random.nextInt(4), buffer.capacity());
                view.wrap(buffer, from, buffer.capacity() - from);
                return view;
            }
            if (kind == 2) {
                final byte[] bytes = contents(buffer);
                if (bytes.length > 0 && random.nextBoolean()) {
                    bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
                }
                final MutableDirectBuffer copy = empty(isSafeClass);
                copy.wrap(bytes);
                return copy;
            }
            return newBuffer(isSafeClass, isWritten);
        }

        private static MutableDirectBuffer empty(boolean isSafeClass) {
            return isSafeClass ? new SafeBuffer() : new UnsafeBuffer();
        }

        private MutableDirectBuffer newBuffer(boolean isSafeClass, boolean isWritten) {
            final MutableDirectBuffer created = empty(isSafeClass);
            final ByteBuffer bytes = byteBuffer(isWritten);
            final int from = random.nextInt(Math.min(bytes.capacity(), 3) + 1);
            final int length = Math.max(0, bytes.capacity() - from - random.nextInt(2));
            if (bytes.hasArray() && random.nextBoolean()) {
                created.wrap(bytes.array(), bytes.arrayOffset() + from, length);
            } else if (random.nextBoolean()) {
                created.wrap(bytes);
            } else {
                created.wrap(bytes, from, length);
            }
            return created;
        }

        /** Mostly zeros, small numbers and digits, so that lengths and numbers are often valid. */
        private byte[] bytes() {
            final byte[] bytes = new byte[random.nextInt(48)];
            for (int i = 0; i < bytes.length; i++) {
                final int[] choices = {0, 0, 0, random.nextInt(8), '0' + random.nextInt(10), random.nextInt()};
                bytes[i] = (byte) choices[random.nextInt(choices.length)];
            }
            return bytes;
        }

        private ByteBuffer byteBuffer(boolean isWritten) {
            final byte[] bytes = bytes();
            final int margin = random.nextInt(3);
            final int size = bytes.length + 2 * margin;
            final ByteBuffer memory =
                    random.nextBoolean() ? ByteBuffer.allocate(size) : ByteBuffer.allocateDirect(size);
            memories.add(memory);
            final ByteBuffer slice = memory.slice(margin, bytes.length).put(bytes);
            return disturb(isWritten || random.nextInt(4) > 0 ? slice : slice.asReadOnlyBuffer());
        }

        private ByteBuffer disturb(ByteBuffer bytes) {
            bytes.limit(random.nextBoolean() ? bytes.capacity() : random.nextInt(bytes.capacity() + 1));
            return bytes.position(random.nextInt(bytes.limit() / 2 + 1)).order(order());
        }

        private ByteOrder order() {
            return random.nextBoolean() ? ByteOrder.BIG_ENDIAN : ByteOrder.LITTLE_ENDIAN;
        }

        private static byte[] contents(DirectBuffer buffer) {
            final byte[] bytes = new byte[buffer.capacity()];
            buffer.getBytes(0, bytes);
            return bytes;
        }

        private static String describe(Object value) {
            if (value instanceof DirectBuffer buffer) {
                return describe(contents(buffer));
            }
            if (value instanceof ByteBuffer buffer) {
                final byte[] bytes = new byte[buffer.capacity()];
                buffer.duplicate().clear().get(bytes);
                return buffer + " " + buffer.order() + describe(bytes);
            }
            return value instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : String.valueOf(value);
        }
    }
}
