/**
 * Start with {@link ObjectStore}, which holds the archive of a log, and {@link DirectoryObjectStore}, which implements
 * it on a directory. A log reaches its disk through a {@link FileSystem}: {@link SystemFileSystem} is the real one, and
 * tests substitute ones that inject faults. Types are thread-safe unless stated otherwise.
 */
@NullMarked
package io.tidemark.log.io;

import org.jspecify.annotations.NullMarked;
