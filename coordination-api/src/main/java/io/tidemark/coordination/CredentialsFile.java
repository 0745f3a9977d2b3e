package io.tidemark.coordination;

import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.internal.support.TypedPath;
import io.tidemark.coordination.internal.support.TypedProperties;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Properties;
import java.util.Set;

/**
 * Parses a credentials file. Errors never quote its contents, because a malformed file may have the password anywhere.
 */
final class CredentialsFile {
    private static final String USER = "user";
    private static final String PASSWORD = "password";
    private static final String PASSWORD_FILE = "password.file";
    private static final String METHOD = "method";
    private static final Set<String> KNOWN = Set.of(USER, PASSWORD, PASSWORD_FILE, METHOD);

    private CredentialsFile() {}

    static Credentials read(Path file) {
        Properties lines = load(file);
        if (!KNOWN.containsAll(lines.stringPropertyNames())) {
            throw unusable(file, "it has an unknown key");
        }
        String user = lines.getProperty(USER, "").strip();
        if (user.isEmpty()) {
            throw unusable(file, "the user is missing");
        }
        boolean holdsPassword = lines.getProperty(PASSWORD) != null;
        String passwordFile = lines.getProperty(PASSWORD_FILE);
        if (holdsPassword == (passwordFile != null)) {
            throw unusable(file, "there must be either a password or a password.file");
        }
        Secret password = passwordFile == null
                ? Secret.from(() -> load(file).getProperty(PASSWORD, ""), "file=" + file.toAbsolutePath())
                : Secret.file(passwordFile(file, passwordFile.strip()));
        return new Credentials(user, password, method(file, lines.getProperty(METHOD, "password")));
    }

    private static Path passwordFile(Path file, String text) {
        try {
            boolean isLiteral = !text.startsWith("~") && !text.matches("[\"'].*");
            return file.resolveSibling(isLiteral ? Path.of(text) : TypedPath.parse(text));
        } catch (IllegalArgumentException invalid) {
            throw unusable(file, "password.file is not a plain path");
        }
    }

    private static Credentials.Method method(Path file, String text) {
        return switch (text.strip().toLowerCase(Locale.ROOT)) {
            case "password" -> Credentials.Method.PASSWORD;
            case "sasl" -> Credentials.Method.SASL;
            default -> throw unusable(file, "the method is neither password nor sasl");
        };
    }

    private static Properties load(Path file) {
        try {
            return TypedProperties.parse(SystemSeam.readFile(file, Secret.FILE_SIZE_BYTES_MAX), file);
        } catch (IOException unreadable) {
            throw new IllegalArgumentException(
                    "credentials cannot be read: file=" + file.toAbsolutePath()
                            + "; check that the file exists, is readable and small",
                    unreadable);
        } catch (IllegalArgumentException malformed) {
            throw unusable(file, String.valueOf(malformed.getMessage()));
        }
    }

    private static IllegalArgumentException unusable(Path file, String why) {
        return new IllegalArgumentException("credentials file cannot be used: file=" + file.toAbsolutePath()
                + ", reason=" + why + "; write user=NAME, then password=TEXT or password.file=PATH, and method=password"
                + " or method=sasl, one per line");
    }
}
