/** Encryption, authentication and authorization for brokers and clients. */
@NullMarked
package io.tidemark.security;

import org.jspecify.annotations.NullMarked;
