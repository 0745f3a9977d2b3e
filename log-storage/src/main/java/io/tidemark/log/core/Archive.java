package io.tidemark.log.core;

import io.tidemark.log.RemoteStatus;
import java.time.Duration;
import java.util.function.BiConsumer;

/** What an open log and its store ask of the log's archive. Thread-safe. */
public interface Archive {
    /** Lets the uploader see a changed interval or a finished compaction. */
    void wake();

    /** Frees the disk: gives up the cache when space is low, and uploads a rolled segment before the interval ends. */
    void maintain();

    RemoteStatus status();

    /** See {@code Log.onRemoteMessage}. */
    void redirect(BiConsumer<System.Logger.Level, String> listener);

    /** Whether the last upload failed because the store is full. */
    boolean isStoreFull();

    /** See {@code Log.upload}. Optionally gives up at the first failure. */
    long upload(Duration timeout, boolean endsAtFailure) throws InterruptedException;

    /** Waits until the store has said what it has, or has failed. Keeps the interrupt flag. */
    void awaitFirstReply();

    /** Uploads what is left of a log that closes, and warns if that fails. Keeps the interrupt flag. */
    void finish();

    /** Ends all requests and waits for the step. Idempotent. The caller does not hold the flush lock. */
    void stop();
}
