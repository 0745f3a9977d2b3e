package io.tidemark.log.io.internal;

import io.tidemark.log.io.DirectoryObjectStore;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.ServiceLoader;
import java.util.regex.Pattern;

/** Checks the text that names an {@link ObjectStore}, and opens the store. No error repeats a URI that it rejects. */
public final class StoreLocation {
    private static final int LENGTH_MAX = 2_000;

    /** One letter is a drive on Windows. */
    private static final Pattern SCHEME = Pattern.compile("[A-Za-z][A-Za-z0-9+.-]+:");

    /** The id of a KMS key is only a name. */
    private static final Pattern SECRET = Pattern.compile(
            "(?i)[?&;](?!sseKmsKeyId=)[^=&]*(secret|password|token|signature|key|x-amz-credential)[^=&]*=");

    private StoreLocation() {}

    /** Returns the form that a log stores: an absolute path, or a URI with a lower-case scheme. */
    public static String normalize(String location) {
        if (location.isBlank()
                || location.length() > LENGTH_MAX
                || location.chars().anyMatch(Character::isISOControl)) {
            throw invalid("it is blank, has a control character or is longer than " + LENGTH_MAX + " characters");
        }
        if (!location.equals(location.strip())) {
            throw invalid("it begins or ends with a space");
        }
        if (!SCHEME.matcher(location).lookingAt()) {
            if (location.startsWith("~")) {
                throw invalid("only a shell expands ~");
            }
            return Path.of(location).toAbsolutePath().normalize().toString();
        }
        final URI uri;
        try {
            uri = new URI(location);
        } catch (final URISyntaxException e) {
            // The exception has the whole text.
            throw invalid(e.getReason() + " at index " + e.getIndex());
        }
        if (uri.getScheme().equalsIgnoreCase("file")) {
            return Path.of(uri).normalize().toString();
        }
        final String decoded = uri.getSchemeSpecificPart();
        if (decoded.contains("@") || SECRET.matcher(decoded).find()) {
            throw invalid("it holds credentials, which would be stored and logged; pass them in the environment");
        }
        return uri.getScheme().toLowerCase(Locale.ROOT)
                + location.substring(uri.getScheme().length());
    }

    private static IllegalArgumentException invalid(String reason) {
        return new IllegalArgumentException(
                "invalid remote location: " + reason + "; use a directory or a URI such as s3://bucket/prefix");
    }

    public static boolean isDirectory(String location) {
        return !SCHEME.matcher(location).lookingAt();
    }

    /** Whether a location is a directory within another, also by way of symbolic links. Neither has to exist. */
    public static boolean isInside(String location, Path directory) {
        return isDirectory(location)
                && resolved(Path.of(location))
                        .startsWith(resolved(directory.toAbsolutePath().normalize()));
    }

    /** Returns an absolute path without symbolic links, as far as it exists. */
    public static Path resolved(Path path) {
        try {
            return path.toRealPath();
        } catch (final IOException missing) {
            final Path parent = path.getParent();
            return parent == null ? path : resolved(parent).resolve(path.getFileName());
        }
    }

    /** Opens the store at a normalized location, without contacting it. */
    public static ObjectStore open(String location) {
        if (isDirectory(location)) {
            return new DirectoryObjectStore(Path.of(location));
        }
        final URI uri = URI.create(location);
        for (final ClassLoader loader :
                Arrays.asList(Thread.currentThread().getContextClassLoader(), ObjectStore.class.getClassLoader())) {
            for (final ObjectStore.Provider provider : ServiceLoader.load(ObjectStore.Provider.class, loader)) {
                if (provider.scheme().equals(uri.getScheme())) {
                    return provider.open(uri);
                }
            }
        }
        throw new IllegalArgumentException("no object store supports the location: location=" + location
                + "; for s3:// add the dependency io.tidemark:tidemark-remote-s3, for another store pass its"
                + " ObjectStore");
    }
}
