/** Start with {@link TidemarkCluster}, a JUnit 5 extension that runs brokers inside the test's JVM. */
@NullMarked
package io.tidemark.junit;

import org.jspecify.annotations.NullMarked;
