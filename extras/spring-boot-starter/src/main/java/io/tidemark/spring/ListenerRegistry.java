package io.tidemark.spring;

import io.tidemark.client.Listener;
import java.util.Set;

/** The bean through which an application pauses, resumes, stops and starts its listener methods. Thread-safe. */
public interface ListenerRegistry {
    /** Returns the {@linkplain TidemarkListener#id ids} of all listener methods, once the context has started. */
    Set<String> ids();

    /**
     * Returns the listener of a method. It is valid until the application context stops.
     *
     * @throws IllegalArgumentException if no method has this id, or the context has not started yet
     */
    Listener get(String id);
}
