package io.tidemark.coordination.internal.support;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Parses the properties files that people edit. The format keeps quotes, and a comment after a value, in the value. */
public final class TypedProperties {
    private static final Logger LOG = LoggerFactory.getLogger(TypedProperties.class);

    /** Keys that hold names. A program may give a name any character, so they are checked only as typed in a file. */
    private static final Pattern NAME_KEY =
            Pattern.compile("user|sasl\\.username|(super|broker)\\.users|(group|group\\.instance|transactional)\\.id");

    private static final Pattern HOST_OR_RACK_KEY = Pattern.compile("(advertised\\.)?(host|host\\.name|listeners)"
            + "|kafka\\.advertised\\.host|http\\.listen|bootstrap\\.servers|((broker|client)\\.)?rack");

    private static final Pattern KEY = Pattern.compile("^\\s*[\\w.]+\\s*[=:]?\\s*");
    private static final Pattern QUOTED = Pattern.compile("^\\h*" + TypedPath.QUOTE);

    /** A number at the end, as in "Rack #1", is no comment. */
    private static final Pattern COMMENT = Pattern.compile("(^|[\\s\\h])(#(?!\\d+[A-Za-z]?\\s*$)|//|!|;)");

    private TypedProperties() {}

    /**
     * Parses a file. Comments may be in any encoding. Backslashes in a path or a certificate subject need not be
     * doubled. The last value of a repeated key applies.
     *
     * @param file names the file in a warning
     * @throws IllegalArgumentException if the file is malformed; the message never quotes a value
     */
    public static Properties parse(byte[] bytes, Path file) {
        Properties all = new Properties();
        Map<String, Integer> lines = new HashMap<>();
        Backslashes.escape(TypedText.decode(bytes).lines().toList()).forEach((line, typed) -> {
            Properties entry = load(typed, line);
            for (String key : entry.stringPropertyNames()) {
                if (NAME_KEY.matcher(key).matches()) {
                    // Semicolons separate the principals in a list.
                    String text = KEY.matcher(key.endsWith("users") ? typed.replace(';', ',') : typed)
                            .replaceFirst("");
                    checkPlain(key + " on line " + line, text, ", or put a backslash before the sign");
                }
                String value = entry.getProperty(key);
                Object earlier = all.setProperty(key, value);
                Integer earlierLine = lines.put(key, line);
                if (earlier != null && !earlier.toString().strip().equals(value.strip())) {
                    LOG.warn(
                            "a key is repeated with another value, and the later one applies: key={}, file={},"
                                    + " lines={} and {}",
                            TypedPath.printable(key),
                            TypedPath.printable(file.toString()),
                            earlierLine,
                            line);
                }
            }
        });
        return all;
    }

    /** Rejects a host or a rack that has quotes or a comment, also if the application has loaded the file itself. */
    public static void checkHostsAndRacks(Map<String, String> values) {
        values.forEach((key, value) -> {
            if (HOST_OR_RACK_KEY.matcher(key).matches()) {
                checkPlain(key, value, "");
            }
        });
    }

    /**
     * Rejects a value that has quotes around it or a comment after it.
     *
     * @param otherRemedy ends the advice in the message; may be empty
     */
    private static void checkPlain(String where, String value, String otherRemedy) {
        if (QUOTED.matcher(value).find()) {
            throw new IllegalArgumentException(where
                    + " starts with a quote, which would be part of the value (remove the quotes" + otherRemedy + ")");
        } else if (COMMENT.matcher(value).find()) {
            throw new IllegalArgumentException(where + " has a comment, which would be part of the value (move it to a"
                    + " line of its own" + otherRemedy + ")");
        }
    }

    private static Properties load(String typed, int line) {
        Properties entry = new Properties();
        try {
            entry.load(new StringReader(typed));
        } catch (IOException | IllegalArgumentException malformed) {
            // Drop the cause: its message may quote the file.
            throw new IllegalArgumentException(
                    "line " + line + " has a malformed \\u escape (write a backslash as \\\\)");
        }
        return entry;
    }
}
