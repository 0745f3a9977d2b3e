package io.tidemark.coordination;

import java.nio.file.Path;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;

/**
 * A trust store or key store file. Immutable. The back end reads the file only when it connects.
 *
 * @param file the path
 * @param format the file format
 * @param password the password of the store or its private key; empty if unprotected
 */
public record TlsStore(Path file, Format format, Optional<Secret> password) {
    /** The format of a store file. */
    public enum Format {
        /** A binary store, as written by {@code keytool} and {@code openssl pkcs12}. */
        PKCS12,
        /** PEM text. A key store contains the PKCS #8 private key and its certificate chain in one file. */
        PEM
    }

    /** Checks that no component is null. */
    public TlsStore {
        Objects.requireNonNull(file, "file");
        Objects.requireNonNull(format, "format");
        Objects.requireNonNull(password, "password");
    }

    /**
     * Returns an unprotected store, inferring the format from the file extension.
     *
     * @param file ends with {@code .p12} or {@code .pfx}, or with {@code .pem}, {@code .crt} or {@code .cer}
     * @return the store
     * @throws IllegalArgumentException if the extension is unknown
     */
    public static TlsStore of(Path file) {
        return new TlsStore(file, formatOf(file), Optional.empty());
    }

    /**
     * Returns a password-protected store, inferring the format from the file extension.
     *
     * @param file ends with {@code .p12} or {@code .pfx}, or with {@code .pem}, {@code .crt} or {@code .cer}
     * @param password the password of the store or its private key
     * @return the store
     * @throws IllegalArgumentException if the extension is unknown
     */
    public static TlsStore of(Path file, Secret password) {
        return new TlsStore(file, formatOf(file), Optional.of(password));
    }

    private static Format formatOf(Path file) {
        String name = file.toString().toLowerCase(Locale.ROOT);
        if (name.endsWith(".p12") || name.endsWith(".pfx")) {
            return Format.PKCS12;
        }
        if (name.endsWith(".pem") || name.endsWith(".crt") || name.endsWith(".cer")) {
            return Format.PEM;
        }
        throw new IllegalArgumentException("the name of a TLS file must end with .p12 or .pfx (PKCS12) or with .pem,"
                + " .crt or .cer (PEM), unless the format is specified: file=" + file);
    }
}
