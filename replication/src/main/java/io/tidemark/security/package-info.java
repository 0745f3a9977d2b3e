/**
 * Start with {@link SecurityConfig}, which sets up encryption, authentication and authorization for brokers and
 * clients. An {@link Authorizer} decides what a {@link Principal} may do.
 */
@NullMarked
package io.tidemark.security;

import org.jspecify.annotations.NullMarked;
