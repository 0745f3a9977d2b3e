package io.tidemark.security.internal;

import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.internal.support.TypedText;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The last valid content of a broker's credentials file. Thread-safe. */
final class ReloadingUsers {
    private static final Logger LOG = LoggerFactory.getLogger(ReloadingUsers.class);
    private static final int FILE_BYTES_MAX = 16 * 1024 * 1024;

    private final Path file;
    private volatile ScramUsers current;
    private String text;
    private String lastProblem = "";

    /** Reads the file, or throws {@link IllegalArgumentException}. */
    ReloadingUsers(Path path) {
        file = path.toAbsolutePath();
        text = read(file);
        current = new ScramUsers(file, text);
    }

    /** Does not block. */
    ScramUsers current() {
        return current;
    }

    synchronized void reload() {
        try {
            String latest = read(file);
            if (!latest.equals(text)) {
                current = new ScramUsers(file, latest);
                text = latest;
                LOG.info(
                        "reloaded the credentials file: file={}, users={}",
                        file,
                        current.names().size());
            }
            lastProblem = "";
        } catch (IllegalArgumentException e) {
            if (!lastProblem.equals(e.getMessage())) {
                lastProblem = String.valueOf(e.getMessage());
                LOG.warn("keeping the previous users: {}", lastProblem);
            }
        }
    }

    private static String read(Path file) {
        try {
            return TypedText.decode(SystemSeam.readFile(file, FILE_BYTES_MAX));
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    "sasl.credentials.file cannot be read: file=" + file + ", cause=" + e
                            + "; check its permissions, or create it with 'tidemark user add'",
                    e);
        }
    }
}
