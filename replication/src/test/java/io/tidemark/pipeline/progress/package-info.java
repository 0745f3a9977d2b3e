/** Tests of single classes of the progress stage. */
@NullMarked
package io.tidemark.pipeline.progress;

import org.jspecify.annotations.NullMarked;
