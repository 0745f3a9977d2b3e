package io.tidemark.backup.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Says which clusters' records a restore of all topics has brought into a cluster. It is stored as lines of text.
 *
 * @param restoredMs when the restore ended, by its own clock
 * @param source the point that was restored
 * @param ancestors the cluster that was restored, and then its own ancestors
 * @param passedOver the backups that were given up by this restore, or before it
 * @param since the cluster's first complete point after the restore; null until its writer has added that
 */
public record Origin(
        long restoredMs,
        Source source,
        List<Ancestor> ancestors,
        List<Ancestor> passedOver,
        @Nullable Since since) {
    public static final int ANCESTORS_MAX = 1_000;
    static final int BYTES_MAX = 256 << 10;

    static final String VERSION = "version 1\n";
    private static final String CHECKSUM = "crc32c ";

    /**
     * A cluster's backup as the restore has seen it.
     *
     * @param lastPoint the offset of its last point, or -1 if none could be read
     */
    public record Ancestor(String clusterId, long lastPoint, long lastPointMs) {}

    /**
     * A point of the parent or, after a restore of an earlier time, of any ancestor.
     *
     * @param ends its {@link Point#ends}, which outlive the point; {@link Point#NO_ENDS} if release 0.9 has stored it
     */
    public record Source(String clusterId, long point, long timeMs, long ends) {
        Ancestor seen() {
            return new Ancestor(clusterId, point, timeMs);
        }
    }

    /** The offset and the time of a point. */
    public record Since(long point, long timeMs) {}

    public Origin since(Point point) {
        return new Origin(restoredMs, source, ancestors, passedOver, new Since(point.offset(), point.timeMs()));
    }

    /** Returns what a restore stores that ends at that time. */
    public Origin endedAt(long timeMs) {
        return new Origin(timeMs, source, ancestors, passedOver, null);
    }

    public String parent() {
        return ancestors.get(0).clusterId();
    }

    public byte[] encode() {
        final StringBuilder text = new StringBuilder(VERSION + "restored " + restoredMs + "\n");
        text.append("source " + source.clusterId() + " " + source.point() + " " + source.timeMs() + " " + source.ends()
                + "\n");
        ancestors.forEach(each -> text.append("ancestor " + fieldsOf(each)));
        passedOver.forEach(each -> text.append("passed " + fieldsOf(each)));
        if (since != null) {
            text.append("since " + since.point() + " " + since.timeMs() + "\n");
        }
        return sealed(text.toString()).getBytes(UTF_8);
    }

    /** Release 0.9 needs a fourth field. */
    static String fieldsOf(Ancestor seen) {
        return seen.clusterId() + " " + seen.lastPoint() + " " + seen.lastPointMs() + " 0\n";
    }

    static String sealed(String body) {
        final CRC32C crc = new CRC32C();
        crc.update(body.getBytes(UTF_8));
        return body + CHECKSUM + Long.toHexString(crc.getValue()) + "\n";
    }

    /** Returns whether the bytes are as some release has written them. */
    static boolean isIntact(byte[] bytes) {
        final String text = new String(bytes, UTF_8);
        return text.equals(sealed(text.substring(0, Math.max(0, text.lastIndexOf(CHECKSUM)))));
    }

    /** Returns the fields of each line. */
    static List<String[]> linesOf(byte[] bytes) throws IOException {
        final String text = new String(bytes, UTF_8);
        if (!isIntact(bytes)) {
            throw new IOException("its checksum is wrong");
        }
        if (!text.startsWith(VERSION)) {
            throw new IOException("a later release has written it");
        }
        return text.lines().map(line -> line.split(" ", -1)).toList();
    }

    /** Ignores lines and fields that it does not know. */
    public static Origin decode(byte[] bytes) throws IOException {
        final List<Ancestor> ancestors = new ArrayList<>();
        final List<Ancestor> passedOver = new ArrayList<>();
        long restoredMs = 0;
        Source source = null;
        Since since = null;
        try {
            for (String[] fields : linesOf(bytes)) {
                switch (fields[0]) {
                    case "restored" -> restoredMs = number(fields, 1);
                    case "since" -> since = new Since(number(fields, 1), number(fields, 2));
                    case "source" ->
                        source = new Source(
                                fields[1],
                                number(fields, 2),
                                number(fields, 3),
                                fields.length > 4 ? number(fields, 4) : Point.NO_ENDS);
                    case "ancestor" -> ancestors.add(ancestor(fields));
                    case "passed" -> passedOver.add(ancestor(fields));
                    default -> {}
                }
            }
        } catch (NumberFormatException | IndexOutOfBoundsException e) {
            throw new IOException("a line is malformed", e);
        }
        if (source == null || ancestors.isEmpty()) {
            throw new IOException("it names no source or no ancestor");
        }
        return new Origin(restoredMs, source, List.copyOf(ancestors), List.copyOf(passedOver), since);
    }

    static Ancestor ancestor(String[] fields) {
        return new Ancestor(fields[1], number(fields, 2), number(fields, 3));
    }

    private static long number(String[] fields, int index) {
        return Long.parseLong(fields[index]);
    }
}
