package io.tidemark.coordination;

import java.util.concurrent.Executor;

/** The parameters of one candidate in an election. Thread-safe. */
final class Candidacy {
    private final Coordination coordination;
    private final Session session;
    private final byte[] info;
    private final Key key;
    private final Key termKey;
    private final ElectionRetries retries;

    Candidacy(Coordination coordination, Session session, byte[] info, Key key, Key termKey, Executor retryExecutor) {
        this.coordination = coordination;
        this.session = session;
        this.info = info.clone();
        this.key = key;
        this.termKey = termKey;
        this.retries = new ElectionRetries(retryExecutor, key);
    }

    Coordination coordination() {
        return coordination;
    }

    Session session() {
        return session;
    }

    /** Returns the value of the candidate's key. The caller must not modify it. */
    byte[] info() {
        return info;
    }

    /** Returns the leader key, or the candidates' directory in a queue election. */
    Key key() {
        return key;
    }

    Key termKey() {
        return termKey;
    }

    ElectionRetries retries() {
        return retries;
    }
}
