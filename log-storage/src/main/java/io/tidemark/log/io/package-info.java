/**
 * The file system and the object store that a log uses. {@code SystemFileSystem} and {@code DirectoryObjectStore} are
 * real implementations; tests substitute ones that inject faults. Types are thread-safe unless stated otherwise.
 */
@NullMarked
package io.tidemark.log.io;

import org.jspecify.annotations.NullMarked;
