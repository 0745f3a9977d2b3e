package io.tidemark.sim;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Lists and runs the scenarios that mutants need: the methods of {@link #GROUPS} whose names start with {@code should}.
 * A method that takes a {@link Scenario} gets one built from its {@link Setup}, and {@link Scenario#end} runs after it
 * returns. A method without parameters creates its own. All other scenarios are tests, and are not in this jar.
 */
final class Scenarios {
    static final List<Class<?>> GROUPS = List.of(
            AbsenceScenarios.class,
            BarrierScenarios.class,
            CaseScenarios.class,
            ClientScenarios.class,
            ConditionalScenarios.class,
            CompactionScenarios.class,
            ConsumedScenarios.class,
            ControlScenarios.class,
            CorruptionScenarios.class,
            DiskScenarios.class,
            ElectionScenarios.class,
            EpochScenarios.class,
            FencingScenarios.class,
            FollowerReadScenarios.class,
            GroupScenarios.class,
            MixedGroupScenarios.class,
            HandoverScenarios.class,
            IsrScenarios.class,
            LiveMoveScenarios.class,
            MachineScenarios.class,
            MajorityScenarios.class,
            OutageScenarios.class,
            PowerScenarios.class,
            RestoreScenarios.class,
            RetentionScenarios.class,
            SilenceScenarios.class,
            SnapshotScenarios.class,
            SplitScenarios.class,
            StaleLeaderScenarios.class,
            StallScenarios.class,
            TransactionScenarios.class,
            PinnedSpaceScenarios.class);

    private static final Map<String, Method> BY_NAME = GROUPS.stream()
            .flatMap(group -> Arrays.stream(group.getDeclaredMethods()))
            .filter(method -> method.getName().startsWith("should"))
            .collect(Collectors.toMap(Method::getName, method -> method));

    private Scenarios() {}

    static List<String> names() {
        return BY_NAME.keySet().stream().sorted().toList();
    }

    /**
     * Runs a scenario.
     *
     * @throws SimViolation if an invariant is violated
     * @throws AssertionError if the scenario fails in any other way
     */
    static void run(String name) {
        Method method = BY_NAME.get(name);
        if (method == null) {
            throw new IllegalArgumentException("unknown scenario: " + name);
        }
        try {
            invoke(method);
        } catch (SimViolation violation) {
            throw new SimViolation(violation.invariant(), "violated in " + name, violation);
        } catch (Throwable e) {
            throw new AssertionError(name + " failed: " + e, e);
        }
    }

    private static void invoke(Method method) throws Throwable {
        Object group = method.getDeclaringClass().getDeclaredConstructor().newInstance();
        MethodHandle script = MethodHandles.lookup().unreflect(method).bindTo(group);
        if (method.getParameterCount() == 0) {
            script.invoke();
            return;
        }
        try (Scenario scenario = Scenario.of(method.getAnnotation(Setup.class))) {
            script.invoke(scenario);
            scenario.end();
        }
    }
}
