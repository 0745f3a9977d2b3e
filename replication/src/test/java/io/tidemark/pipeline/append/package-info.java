/** Tests of single classes of the append stage. */
@NullMarked
package io.tidemark.pipeline.append;

import org.jspecify.annotations.NullMarked;
