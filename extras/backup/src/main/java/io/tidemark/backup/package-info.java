/**
 * Start with {@link Backup}, which copies a running cluster to a directory or an object store, and {@link Restore},
 * which brings its topics back.
 */
@NullMarked
package io.tidemark.backup;

import org.jspecify.annotations.NullMarked;
