/**
 * Start with {@link LocalStore}, the in-process back end, which is either in memory or durable. It can be shared by
 * several clients, run on a virtual clock, and have faults injected through {@link LocalFaults}. A {@code local:} URI
 * opens a private store. The store's lock guards all state in this package; no callback runs under it.
 */
@NullMarked
package io.tidemark.coordination.local;

import org.jspecify.annotations.NullMarked;
