/** Tests of the lane's event. */
@NullMarked
package io.tidemark.pipeline.event;

import org.jspecify.annotations.NullMarked;
