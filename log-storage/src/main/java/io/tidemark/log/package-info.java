/**
 * Start with {@link Log}, a segmented, memory-mapped commit log on one disk. {@link LogConfig} has its settings, a read
 * returns {@link LogRecord}s, and a {@link LogTail} follows new ones. A {@link LogStore} holds many logs.
 */
@NullMarked
package io.tidemark.log;

import org.jspecify.annotations.NullMarked;
