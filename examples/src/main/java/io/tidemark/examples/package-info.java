/** Small applications that use only the public API and keep working through a failure. */
@NullMarked
package io.tidemark.examples;

import org.jspecify.annotations.NullMarked;
