package io.tidemark.coordination.internal.support;

import java.io.IOException;
import java.io.StringReader;
import java.util.List;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Doubles the backslashes that {@link Properties#load} would drop from a Windows path or a certificate subject. Values
 * that are escaped correctly, and those of all other keys, stay as they are.
 */
final class Backslashes {
    private static final Logger LOG = LoggerFactory.getLogger(Backslashes.class);
    private static final String SEPARATOR = "(?:\\s*[=:]\\s*|\\s+)";
    /** Groups: everything before the path, the URI scheme if any, the path. */
    private static final Pattern PATH_ENTRY = Pattern.compile("(\\s*(?:[\\w.]+\\.(?:directory|dirs?|file|location)"
            + SEPARATOR + "|coordination" + SEPARATOR + "((?i)local\\\\?:)))(.*?)");

    private static final Pattern PRINCIPALS_ENTRY = Pattern.compile("\\s*(super|broker)\\.users[\\s=:]");
    private static final Pattern SUBJECT_ESCAPE = Pattern.compile("\\\\\\\\|\\\\([,+\"<>;]|\\p{XDigit}{2})");
    private static final Pattern DRIVE = Pattern.compile("/*[A-Za-z]:\\\\(?!\\\\)");
    private static final Pattern ESCAPED = Pattern.compile("(?:[^\\\\]++|\\\\[\\\\:=#! ]|\\\\u\\p{XDigit}{4})*+\\\\?");
    private static final Pattern COMMENT = Pattern.compile("\\s*[#!]");
    private static final Pattern NO_CONTINUATION = Pattern.compile("\\s*([#!].*|[\\w.]+\\s*=.*)?");

    private Backslashes() {}

    /**
     * Returns each entry with its continuation lines, by the number of its first line.
     *
     * @throws IllegalArgumentException if a line is not text, or a path would take in the next key
     */
    static SortedMap<Integer, String> escape(List<String> lines) {
        SortedMap<Integer, String> entries = new TreeMap<>();
        boolean isContinuation = false;
        boolean isPrincipals = false;
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            boolean isComment = !isContinuation && COMMENT.matcher(line).lookingAt();
            if (!isComment) {
                TypedText.check(line, "line " + (i + 1));
            }
            if (!isContinuation) {
                isPrincipals = PRINCIPALS_ENTRY.matcher(line).lookingAt();
                line = escapePath(lines, i);
            }
            if (isPrincipals) {
                line = SUBJECT_ESCAPE.matcher(line).replaceAll(found -> found.group(1) == null ? "$0" : "\\\\$0");
            }
            entries.merge(isContinuation ? entries.lastKey() : i + 1, line + "\n", String::concat);
            isContinuation = !isComment && isContinued(line);
        }
        return entries;
    }

    private static String escapePath(List<String> lines, int index) {
        String line = lines.get(index);
        Matcher entry = PATH_ENTRY.matcher(line);
        if (!entry.matches() || !entry.group(3).contains("\\")) {
            return line;
        }
        String path = entry.group(3).stripTrailing();
        String next = index + 1 < lines.size() ? lines.get(index + 1) : "";
        boolean hasDrive = DRIVE.matcher(path).lookingAt();
        boolean isUnix = path.startsWith("/") && !hasDrive;
        boolean isUnescaped = hasDrive || (!isUnix && !ESCAPED.matcher(path).matches());
        boolean takesNextKey = isContinued(line)
                && path.length() > 1
                && !next.isBlank()
                && NO_CONTINUATION.matcher(next).matches();
        if ((!isUnescaped && !takesNextKey) || hasDataAtUnescapedPath(lines, index, entry.group(2) != null)) {
            return line;
        }
        if (isUnix) {
            throw new IllegalArgumentException(
                    "line " + (index + 1) + " ends with a backslash, which joins it to the next line (remove it)");
        }
        return isUnescaped ? entry.group(1) + path.replace("\\", "\\\\") : line + "\\";
    }

    /** Whether a directory was created from this entry as {@link Properties#load} reads it. It must stay in use. */
    private static boolean hasDataAtUnescapedPath(List<String> lines, int index, boolean isUri) {
        // On Windows, C:data is relative to the working directory and may exist for other reasons.
        if (TypedPath.IS_WINDOWS) {
            return false;
        }
        int last = index;
        while (last + 1 < lines.size() && isContinued(lines.get(last))) {
            last++;
        }
        Properties entry = new Properties();
        try {
            entry.load(new StringReader(String.join("\n", lines.subList(index, last + 1))));
        } catch (IOException | IllegalArgumentException malformed) {
            return false;
        }
        String value = entry.values().iterator().next().toString().strip();
        String path = isUri ? value.substring("local:".length()) : value;
        if (!TypedPath.hasContent(path)) {
            return false;
        }
        LOG.warn(
                "reading the backslashes of a path as escapes, because that path has data: line={}, path={}",
                index + 1,
                TypedPath.printable(path));
        return true;
    }

    private static boolean isContinued(String line) {
        return line.replace("\\\\", "").endsWith("\\");
    }
}
