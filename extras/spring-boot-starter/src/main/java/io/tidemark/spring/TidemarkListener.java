package io.tidemark.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * Makes a bean's method the handler of a {@link io.tidemark.client.Listener}. The method takes the decoded value, which
 * is null for a tombstone, or a {@link io.tidemark.client.Message} of it. It returns nothing, or a future that the
 * listener waits for.
 *
 * <p>Each text may contain <code>${...}</code> placeholders and <code>#{...}</code> expressions. An empty one selects
 * the default of {@link io.tidemark.client.Listener.Builder}, which also explains the settings.
 */
@Documented
@Reflective
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface TidemarkListener {
    /** The topic to read. */
    String topic();

    /** The consumer group. */
    String group();

    /** How many partitions, or keys with {@link #orderedByKey}, are handled at the same time. */
    String workers() default "";

    /**
     * Whether only the records of each key keep their order, so that the {@link #workers} share a partition. It cannot
     * be combined with {@link #transactional} or a batch.
     */
    boolean orderedByKey() default false;

    /** How often a record is tried before it becomes a dead letter, or counts as stuck. */
    String attempts() default "";

    /** The pause after the first attempt, such as {@code 100ms}. */
    String backoff() default "";

    /**
     * The delays after which a failed record is tried again while its partition continues, such as {@code 1m, 10m, 1h}.
     * Later records with its key overtake it, unless the listener is {@link #orderedByKey}. {@code none} removes the
     * delays of a bean with defaults.
     */
    String retryAfter() default "";

    /** The topic for dead letters. Without one, no record is ever skipped. */
    String deadLetters() default "";

    /** Whether the offset and what the method sends through {@link TidemarkTemplate} form a transaction. */
    boolean transactional() default false;

    /**
     * Whether the method's writes to PostgreSQL take effect once for each record. It then runs in a database
     * transaction, which any exception rolls back, and is not called for a record that its group has applied. It must
     * return void, and sends through {@link TidemarkOutbox}.
     */
    boolean inbox() default false;

    /** The name of the {@link java.util.concurrent.Executor} bean that runs the method. */
    String executor() default "";

    /** How long a stop or a shutdown waits for the method, such as {@code 1m}. */
    String stopTimeout() default "";

    /** The name for {@link ListenerRegistry}. By default it is the bean's name, a dot and the method's name. */
    String id() default "";

    /** With {@code false}, the listener is stopped until the application starts it through {@link ListenerRegistry}. */
    String autoStart() default "";

    /**
     * The most records in one call of a method that takes a {@code List} of values or messages. For messages, the
     * default is 500. Without this setting, a list of values is the value of one record.
     */
    String batch() default "";

    /**
     * Errors that never make a dead letter, in addition to those that {@code tidemark.listener-temporary-errors}
     * selects. By default, those are a retriable {@code TidemarkException}, and the errors of a data store that cannot
     * be reached or cannot take any write. Query timeouts, locks and HTTP errors use attempts.
     */
    Class<? extends Throwable>[] temporaryErrors() default {};

    /** Errors that skip the remaining attempts. Each overrides {@link #temporaryErrors} only if it extends one. */
    Class<? extends Throwable>[] finalErrors() default {};
}
