/** Tests of the state that a lane shares with other threads. */
@NullMarked
package io.tidemark.pipeline.state;

import org.jspecify.annotations.NullMarked;
