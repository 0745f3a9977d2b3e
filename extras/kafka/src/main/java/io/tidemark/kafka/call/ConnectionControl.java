package io.tidemark.kafka.call;

/** Runs work for a client's connection, and closes it. Listener thread only, except for {@link #wakeUp}. */
public interface ConnectionControl {
    boolean isOpen();

    /** Returns false while back pressure pauses the reading of requests. */
    boolean isReading();

    /** Runs a callback, unless the connection has closed. If the callback throws, the connection closes. */
    void run(Runnable callback);

    /** Makes the listener poll the connection's session and write its replies soon. Any thread. */
    void wakeUp();

    /** Accepts no more requests, and closes after writing the replies that are ready. */
    void closeAfterReplies();

    void close();
}
