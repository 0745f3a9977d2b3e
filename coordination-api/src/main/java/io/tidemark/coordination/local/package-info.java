/**
 * The in-process back end, either in memory or durable. A {@code local:} URI opens a private store. A {@link
 * io.tidemark.coordination.local.LocalStore} can be shared by several clients, run on a virtual clock, and have faults
 * injected through {@link io.tidemark.coordination.local.LocalFaults}. The store's lock guards all state in this
 * package; no callback runs under it.
 */
@NullMarked
package io.tidemark.coordination.local;

import org.jspecify.annotations.NullMarked;
