package io.tidemark.spring;

/** Lists what is wrong with the {@code tidemark.*} properties, or with the beans and listener methods. */
final class InvalidPropertiesException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    InvalidPropertiesException(String problems) {
        super("invalid configuration: " + problems);
    }
}
