package io.tidemark.coordination.internal.support;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * Converts between {@code local:} URIs and directories. On Windows, {@code local:C:\data} and {@code
 * local:\\server\share} are accepted as typed, and stand for {@code local:/C:/data} and {@code local:////server/share}.
 */
public final class LocalUri {
    private static final String PREFIX = "local:";

    /** Characters that a file name may have and a URI's path may not. */
    private static final String UNQUOTED = "[\\h\"<>\\[\\]^`{|}]";

    private static final Pattern UNQUOTED_IN_URI = Pattern.compile(UNQUOTED + "|%(?!\\p{XDigit}{2})");
    /** A Windows path has no escapes, query or fragment. */
    private static final Pattern UNQUOTED_IN_PATH = Pattern.compile(UNQUOTED + "|[%#?]");

    private static final Pattern DRIVE = Pattern.compile("[A-Za-z]:[/\\\\]");

    private LocalUri() {}

    /** Returns the text of a {@code local:} URI in the syntax of {@link URI}, and any other text unchanged. */
    public static String quote(String uri) {
        return quote(uri, DurableFiles.IS_WINDOWS);
    }

    static String quote(String uri, boolean isWindows) {
        if (!uri.regionMatches(true, 0, PREFIX, 0, PREFIX.length())) {
            return uri;
        }
        String scheme = uri.substring(0, PREFIX.length());
        String path = uri.substring(PREFIX.length()).stripTrailing();
        if (isWindows) {
            boolean isTyped = startsWithDrive(path, 0) || path.startsWith("\\");
            String root = startsWithDrive(path, 0) ? "/" : path.startsWith("\\\\") ? "//" : "";
            path = root + path.replace('\\', '/');
            if (isTyped) {
                return scheme + escape(path, UNQUOTED_IN_PATH);
            }
        }
        return path.startsWith("/") ? scheme + escape(path, UNQUOTED_IN_URI) : uri;
    }

    private static boolean startsWithDrive(String path, int index) {
        return DRIVE.matcher(path).region(index, path.length()).lookingAt();
    }

    private static String escape(String path, Pattern characters) {
        HexFormat percent = HexFormat.of().withPrefix("%");
        return characters
                .matcher(path)
                .replaceAll(match -> percent.formatHex(match.group().getBytes(UTF_8)));
    }

    /**
     * Returns the directory of a durable store.
     *
     * @throws IllegalArgumentException if the URI has no absolute path, has other parts, or names a variable
     */
    public static Path directory(URI uri) {
        return TypedPath.parse("the directory of local:", path(uri, DurableFiles.IS_WINDOWS));
    }

    static String path(URI uri, boolean isWindows) {
        String path = uri.getPath();
        if (isWindows && uri.isOpaque() && startsWithDrive(uri.getSchemeSpecificPart(), 0)) {
            path = "/" + uri.getSchemeSpecificPart();
        }
        if (path == null
                || !path.startsWith("/")
                || path.equals("/")
                || uri.getRawAuthority() != null
                || uri.getRawQuery() != null
                || uri.getRawFragment() != null) {
            throw new IllegalArgumentException("a local: URI must have an absolute directory path or none: uri=" + uri
                    + "; use local: or a URI such as local:"
                    + (isWindows ? "C:\\tidemark\\coordination" : "/var/lib/tidemark/coordination"));
        }
        return isWindows && startsWithDrive(path, 1) ? path.substring(1) : path;
    }

    /** Returns the URI of the store in a directory, as a user would type it. */
    public static String of(Path directory) {
        if (DurableFiles.IS_WINDOWS) {
            return PREFIX + directory.toAbsolutePath();
        }
        return PREFIX + directory.toUri().getRawPath().replaceFirst("/$", "");
    }
}
