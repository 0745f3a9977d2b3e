/** Tests of the evidence that a process has died. */
@NullMarked
package io.tidemark.conductor.failure;

import org.jspecify.annotations.NullMarked;
