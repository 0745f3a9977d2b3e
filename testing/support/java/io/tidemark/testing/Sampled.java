package io.tidemark.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.engine.UniqueId;

/** Runs only some cases of a parameterized test, always the same ones. {@code ./verify --long} runs them all. */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(Sampled.Condition.class)
public @interface Sampled {
    /** The number of the first case that runs. JUnit counts from 1. */
    int first() default 1;

    /** The distance between the cases that run. By default, only one runs. */
    int every() default Integer.MAX_VALUE;

    /** Disables the other cases. */
    final class Condition implements ExecutionCondition {
        @Override
        public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
            UniqueId.Segment last = UniqueId.parse(context.getUniqueId()).getLastSegment();
            if (Boolean.getBoolean("tidemark.long") || !last.getType().equals("test-template-invocation")) {
                return ConditionEvaluationResult.enabled("");
            }
            Sampled sampled = context.getRequiredTestMethod().getAnnotation(Sampled.class);
            int distance = Integer.parseInt(last.getValue().substring(1)) - sampled.first();
            // The summary of ./verify leaves out cases whose reason names this property.
            return distance >= 0 && distance % sampled.every() == 0
                    ? ConditionEvaluationResult.enabled("")
                    : ConditionEvaluationResult.disabled("needs -Dtidemark.long=true");
        }
    }
}
