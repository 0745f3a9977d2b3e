package io.tidemark.sim;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** The cluster and topic of a method that takes a {@link Scenario}, where they differ from the defaults below. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
@interface Setup {
    int brokers() default 3;

    int partitions() default 1;

    int replicationFactor() default 3;

    int minIsr() default 2;

    /** The number of lanes that brokers with odd ids start with. */
    int lanes() default 1;

    /** How long a broker may be silent before it is suspected; 0 for no limit. */
    int silenceMs() default 0;

    /** Whether the topic is FSYNCED. */
    boolean fsynced() default false;

    /** Whether brokers use the CONTINUE_ACKS_ALL policy. */
    boolean continuesAcksAll() default true;

    /** Whether the disks have the rules of Windows. */
    boolean windows() default false;

    /** The seed of the schedule. Choose another if the scenario no longer reaches the state that its mutant needs. */
    long seed() default Scenario.SEED;
}
