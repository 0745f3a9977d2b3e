package io.tidemark.sim;

import java.lang.reflect.InvocationTargetException;
import java.util.Arrays;
import java.util.List;

/** Entry for a run among the classes of a mutant. */
public final class MutantRun {
    /** The tests whose stories judge mutants. */
    private static final List<Class<?>> TELLERS = List.of(
            SimElectionScenarioTest.class,
            SimIsrScenarioTest.class,
            SimEpochScenarioTest.class,
            SimClientScenarioTest.class,
            SimPowerScenarioTest.class,
            SimDiskScenarioTest.class,
            SimCaseScenarioTest.class,
            SimOutageScenarioTest.class,
            SimControlScenarioTest.class,
            SimCorruptionScenarioTest.class,
            SimRestoreScenarioTest.class,
            SimStallScenarioTest.class);

    private MutantRun() {}

    /**
     * Runs a story.
     *
     * @param name of the test that tells it, in any of the classes of stories
     * @return the invariant that was broken, or an empty text; the exception itself if it is none that names one, which
     *     finds no mutant
     */
    public static String scenario(String name) {
        try {
            Class<?> teller = teller(name);
            teller.getDeclaredMethod(name)
                    .invoke(teller.getDeclaredConstructor().newInstance());
            return "";
        } catch (InvocationTargetException thrown) {
            return thrown.getCause() instanceof SimViolation violation
                    ? violation.invariant()
                    : String.valueOf(thrown.getCause());
        } catch (ReflectiveOperationException gone) {
            throw new IllegalStateException("the story cannot be told: " + name, gone);
        }
    }

    private static Class<?> teller(String name) {
        for (Class<?> teller : TELLERS) {
            if (Arrays.stream(teller.getDeclaredMethods())
                    .anyMatch(method -> method.getName().equals(name))) {
                return teller;
            }
        }
        throw new IllegalStateException("there is no such story: " + name);
    }

    /**
     * Runs a seed.
     *
     * @param seed to draw the run from
     * @param plan kinds of faults of which it is drawn, with blanks between them; empty for any
     * @return the invariant that was broken, or an empty text
     */
    public static String run(String scenario, long seed, String plan) {
        if (!scenario.isEmpty()) {
            return scenario(scenario);
        }
        SimViolation violation =
                SimRun.of(seed, plan, false).withEmbeddedClients(false).run().violation();
        return violation == null ? "" : violation.invariant();
    }
}
