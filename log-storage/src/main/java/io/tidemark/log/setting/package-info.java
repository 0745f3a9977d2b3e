/**
 * The definitions of settings. {@code LogSetting} and {@code StoreSetting} list those of this module. Brokers, clients
 * and the Spring Boot starter define theirs with {@code Setting} too. Everything here is immutable.
 *
 * <p>Internal: not part of the API.
 */
@ApiStatus.Internal
@NullMarked
package io.tidemark.log.setting;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
