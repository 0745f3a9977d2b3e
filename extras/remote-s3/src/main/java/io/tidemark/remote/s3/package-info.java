/** Start with {@link S3ObjectStore}, an object store in Amazon S3 or a compatible server. */
@NullMarked
package io.tidemark.remote.s3;

import org.jspecify.annotations.NullMarked;
