/** Tests of the fetch path's data structures and allocation. */
@NullMarked
package io.tidemark.fetch;

import org.jspecify.annotations.NullMarked;
