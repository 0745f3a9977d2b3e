package io.tidemark.coordination;

import java.nio.charset.StandardCharsets;

/**
 * The name of an entry: a '/'-separated path with a leading and no trailing '/'.
 *
 * <p>A path component must not be empty, {@code .} or {@code ..}, or contain control characters, surrogates,
 * private-use characters or Unicode specials (the strictest rule of any back end). Parents are implicit and have no
 * value: <em>a key with a value has no children</em>. {@link #ROOT} never has a value. Keys are ordered by the UTF-16
 * code units of their paths.
 *
 * @param path the whole path, such as {@code /brokers/ids/3}
 */
public record Key(String path) implements Comparable<Key> {
    /** The root directory, {@code /}. */
    public static final Key ROOT = new Key("/");

    /**
     * Checks the path.
     *
     * @param path the whole path
     * @throws IllegalArgumentException if the path is not a valid key
     */
    public Key {
        if (!path.startsWith("/")) {
            throw invalid(path, "it must begin with '/'");
        }
        if (path.length() > 1) {
            checkParts(path);
        }
    }

    /**
     * Returns the key with the given path.
     *
     * @param path the whole path
     * @return the key
     * @throws IllegalArgumentException if the path is not a valid key
     */
    public static Key of(String path) {
        return new Key(path);
    }

    private static void checkParts(String path) {
        int from = 1;
        while (from <= path.length()) {
            int slash = path.indexOf('/', from);
            int to = slash < 0 ? path.length() : slash;
            checkPart(path, path.substring(from, to));
            from = to + 1;
        }
    }

    private static void checkPart(String path, String part) {
        if (part.isEmpty()) {
            throw invalid(path, "a part is empty, as after a repeated or trailing slash");
        }
        if (part.equals(".") || part.equals("..")) {
            throw invalid(path, "a part is '.' or '..'");
        }
        for (int i = 0; i < part.length(); i++) {
            char c = part.charAt(i);
            boolean control = c < ' ' || (c >= '\u007f' && c <= '\u009f');
            boolean surrogateOrPrivate = c >= '\ud800' && c <= '\uf8ff';
            if (control || surrogateOrPrivate || c >= '\ufff0') {
                throw invalid(path, "character U+" + String.format("%04X", (int) c) + " is not allowed");
            }
        }
    }

    private static IllegalArgumentException invalid(String path, String why) {
        return new IllegalArgumentException("invalid key: " + why + ": path=" + path);
    }

    /** Returns whether this is {@link #ROOT}. */
    public boolean isRoot() {
        return path.length() == 1;
    }

    /** Returns the last path component, or an empty string for the root. */
    public String name() {
        return path.substring(path.lastIndexOf('/') + 1);
    }

    /**
     * Returns the parent directory.
     *
     * @throws IllegalStateException if this is the root
     */
    public Key parent() {
        if (isRoot()) {
            throw new IllegalStateException("the root has no parent: path=/");
        }
        int slash = path.lastIndexOf('/');
        return slash == 0 ? ROOT : new Key(path.substring(0, slash));
    }

    /**
     * Returns a descendant of this key.
     *
     * @param name one or more path components, without a leading '/'
     * @throws IllegalArgumentException if the result is not a valid key
     */
    public Key child(String name) {
        return new Key(isRoot() ? "/" + name : path + "/" + name);
    }

    /** Returns whether this key is a proper ancestor of another. {@code /a/b} is not an ancestor of {@code /a/bc}. */
    public boolean isAncestorOf(Key other) {
        if (isRoot()) {
            return !other.isRoot();
        }
        return other.path.length() > path.length()
                && other.path.charAt(path.length()) == '/'
                && other.path.startsWith(path);
    }

    /** Returns the size of the path in UTF-8 bytes. */
    public int sizeBytes() {
        return path.getBytes(StandardCharsets.UTF_8).length;
    }

    @Override
    public int compareTo(Key other) {
        return path.compareTo(other.path);
    }

    @Override
    public String toString() {
        return path;
    }
}
