/**
 * Start with {@link TidemarkTemplate} to send and {@link TidemarkListener} to receive. The rest is auto-configuration
 * for Spring Boot 3 and 4. The public types, the properties and the bean names are API.
 *
 * <p><b>Properties.</b> Separators and letter case do not matter, and Kafka's alternative names for broker keys are not
 * accepted. The starter reads the same property sources as Spring's binder. For example, after
 * {@code setEnvironmentPrefix("shop")}, it prefers {@code SHOP_TIDEMARK_MIN_ISR} to {@code TIDEMARK_MIN_ISR}. If the
 * broker's keys are only in the files of a {@code PropertySourcesPlaceholderConfigurer}, also set
 * {@code tidemark.broker-enabled=true} in a regular source.
 *
 * <p>An unknown key or an unresolved placeholder makes the start fail. Other software sets environment variables and
 * system properties too, so an unknown one makes the start fail only if it differs from a key by at most two letters.
 * Otherwise the starter logs a warning. It also only warns of the {@code tcp://} variables that Kubernetes sets for a
 * service named {@code tidemark}.
 *
 * <p><b>Bean names.</b> The beans {@code tidemarkTemplate}, {@code tidemarkListeners}, {@code tidemarkTopics},
 * {@code tidemarkTraces}, {@code tidemarkAvailability} and {@code tidemarkDataSourceClient} have these names only if no
 * bean of the application does. They can always be found with the prefix {@code io.tidemark.spring.}. A bean with the
 * same name and type, such as a mock, replaces the starter's. The starter takes the names after Spring has evaluated
 * all conditions, so use the type in {@code ConditionalOnBean}.
 *
 * <p><b>Order.</b> The broker starts before all other beans, and stops after them. Before Spring Boot 3.4, that is
 * guaranteed only for web servers, listener containers, and beans that inject the broker, the client or the Kafka
 * address. Listeners start after all beans exist, and stop before any is destroyed. If brokers are missing for the
 * topic of a {@code NewTopic} bean, the starter warns and keeps trying in the background.
 *
 * <p>While a repair of the metadata waits, the application starts but is not ready. Topics, listeners and state
 * machines wait in the background. A send blocks for up to {@code max.block.ms}, and then throws.
 *
 * <p><b>Backup.</b> With {@code tidemark.backup.location}, the bean {@code Backup} copies the embedded broker's cluster
 * through a client of its own. It closes just before the broker. Without a broker, it uses the {@code Client} bean, and
 * closes just before that. The bean is null if the location is empty or a test ignores it, so inject an {@code
 * ObjectProvider}. The restore runs when the broker's bean is created, before any other bean gets it.
 *
 * <p><b>Logging.</b> With a ZooKeeper URI, the starter sets {@code org.apache.zookeeper} to ERROR, and turns off the
 * loggers that print a stack trace for a failed connection. It leaves a logger alone if the application has set a level
 * for it or for a package above it, or if the root level is neither INFO nor WARN.
 *
 * <p><b>Ahead-of-time builds.</b> These fix the set of beans. If the broker's keys are known only at run time, build
 * with {@code tidemark.broker-enabled=true}. The backup has a bean and meters only if the build sees {@code
 * tidemark.backup.location}, which may be empty then. Native images are not tested.
 */
@NullMarked
package io.tidemark.spring;

import org.jspecify.annotations.NullMarked;
