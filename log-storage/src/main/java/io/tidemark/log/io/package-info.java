/**
 * The file system abstraction used by the log. {@code SystemFileSystem} is the real implementation; tests substitute
 * one that injects faults. Types are thread-safe unless stated otherwise.
 */
@NullMarked
package io.tidemark.log.io;

import org.jspecify.annotations.NullMarked;
