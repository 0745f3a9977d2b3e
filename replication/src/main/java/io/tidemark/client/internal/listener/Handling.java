package io.tidemark.client.internal.listener;

import io.tidemark.client.BatchHandler;
import io.tidemark.client.ValueCodec;
import java.util.concurrent.atomic.AtomicBoolean;

/** The application's code, and whether the application has paused it. Thread-safe. */
record Handling<T>(ValueCodec<T> codec, BatchHandler<T> handler, ErrorRules rules, AtomicBoolean isPaused) {}
