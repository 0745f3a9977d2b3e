package io.tidemark.fetch;

/** A producer's connection. It is not read until every {@link #pause} is matched by an {@link #unpause}. */
public interface Pausable {
    void pause();

    void unpause();
}
