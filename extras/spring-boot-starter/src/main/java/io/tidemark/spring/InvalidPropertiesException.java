package io.tidemark.spring;

/** Lists what is wrong with the {@code tidemark.*} properties. */
final class InvalidPropertiesException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    InvalidPropertiesException(String problems) {
        super("invalid tidemark.* properties: " + problems);
    }
}
