package io.tidemark.log.checkpoint;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.io.internal.Advised;
import org.jspecify.annotations.Nullable;

/** Corruption whose message has no advice, because that depends on whether a log, a broker or a tool has found it. */
public final class UnadvisedCorruption extends CorruptLogException implements Advised {
    private static final long serialVersionUID = 1L;

    private final String problem;

    public UnadvisedCorruption(String problem) {
        this(problem, "", null);
    }

    /** {@code remark} follows the problem in the message. */
    public UnadvisedCorruption(String problem, String remark, @Nullable Throwable cause) {
        super(problem + remark, cause);
        this.problem = problem;
    }

    @Override
    public String problem() {
        return problem;
    }

    /** Other messages include this text, and users know only the class of the API. */
    @Override
    @SuppressWarnings("OverrideThrowableToString") // It changes the name, and not the message.
    public String toString() {
        return CorruptLogException.class.getName() + ": " + getMessage();
    }
}
