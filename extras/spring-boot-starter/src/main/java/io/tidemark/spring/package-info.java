/** Auto-configuration for Spring Boot 3 and 4. The public types, the properties and the bean names are API. */
@NullMarked
package io.tidemark.spring;

import org.jspecify.annotations.NullMarked;
