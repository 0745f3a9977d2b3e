package io.tidemark.sim;

/** The entry point that a {@link MutantLoader} calls. Only JDK types cross the class loader boundary. */
public final class MutantRun {
    /** The plan that runs only the seed's {@link RollbackRun}. */
    private static final String ROLLBACK_RUN = "ROLLBACK_RUN";

    private MutantRun() {}

    /**
     * Runs a scenario, or a seed if the scenario is empty.
     *
     * @return the id of the violated invariant, the text of any other failure, or an empty string if the run passed
     */
    public static String run(String scenario, long seed, String plan) {
        if (scenario.isEmpty() && !plan.equals(ROLLBACK_RUN)) {
            SimViolation violation = SimRun.of(seed, plan, false)
                    .withEmbeddedClients(false)
                    .run()
                    .violation();
            return violation == null ? "" : violation.invariant();
        }
        try {
            if (scenario.isEmpty()) {
                RollbackRun.check(seed, false);
            } else {
                Scenarios.run(scenario);
            }
            return "";
        } catch (SimViolation violation) {
            return violation.invariant();
        } catch (AssertionError failure) {
            return failure.toString();
        }
    }
}
