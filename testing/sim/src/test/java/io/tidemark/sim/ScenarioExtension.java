package io.tidemark.sim;

import java.lang.reflect.Method;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/** Gives a test a {@link Scenario} built from its {@link Setup}, and runs {@link Scenario#end} after it returns. */
final class ScenarioExtension implements ParameterResolver, InvocationInterceptor {
    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == Scenario.class;
    }

    @Override
    public Scenario resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return Scenario.of(context.getRequiredTestMethod().getAnnotation(Setup.class));
    }

    @Override
    public void interceptTestMethod(
            Invocation<Void> test, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws Throwable {
        if (call.getArguments().isEmpty()) {
            test.proceed();
            return;
        }
        try (Scenario scenario = (Scenario) call.getArguments().get(0)) {
            test.proceed();
            scenario.end();
        }
    }
}
