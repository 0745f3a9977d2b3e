package io.tidemark.broker;

/** Selects the threads that run a broker. */
public enum ThreadingMode {
    /** The broker starts one thread per lane and one for the conductor, its control plane. */
    DEDICATED,

    /**
     * The host runs the lanes and the conductor by calling {@link Broker#invoke} in a loop on one thread. This suits
     * hosts with their own duty cycle. Blocking disk work still runs on broker threads, so the call never blocks.
     */
    INVOKER
}
