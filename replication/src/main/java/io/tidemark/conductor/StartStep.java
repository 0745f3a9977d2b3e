package io.tidemark.conductor;

/** What a starting broker waits for. Each step has the words for the error of a start that times out in it. */
public enum StartStep {
    REGISTER("register", "check that the coordination service is up and can be reached from here"),
    REGISTER_AGAIN(
            "register again",
            "its session ended during the start. Check the load of this host and the connection to the coordination"
                    + " service, or raise session.ttl.ms"),
    READ_BROKERS("read the list of brokers", StartStep.SLOW_STORE),
    READ_TOPICS("read the topics", StartStep.SLOW_STORE),
    WRITE_CHECKPOINT(
            "write its checkpoint to the coordination store",
            "it is registered. Check that the coordination service accepts writes and that this host is not"
                    + " overloaded, or raise start.timeout.ms"),
    OPEN_LOGS(
            "open its logs",
            "it is registered. Check the load of this host and of its disk, or raise start.timeout.ms"),
    DONE("finish its start", "check the load of this host, or raise start.timeout.ms");

    private static final String SLOW_STORE =
            "it is registered. Check the load of this host and of the coordination service, or raise start.timeout.ms";

    private final String action;
    private final String advice;

    StartStep(String action, String advice) {
        this.action = action;
        this.advice = advice;
    }

    /** Returns the error message, with details given as name=value pairs. */
    public String timeoutMessage(String details) {
        return "broker could not " + action + " in time: " + details + "; " + advice;
    }
}
