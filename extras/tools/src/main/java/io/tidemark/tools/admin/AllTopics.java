package io.tidemark.tools.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.support.RetryTopics;
import io.tidemark.text.LogText;
import io.tidemark.wire.ErrorCode;
import java.io.PrintStream;
import java.util.Map;
import java.util.TreeMap;

/** Applies one change to every topic, for {@code topic alter --all}. */
record AllTopics(Admin admin, PrintStream out, PrintStream err) {
    /** Continues after a topic that rejects the change, and returns false if one did. Can be repeated. */
    boolean alter(Map<String, String> changes) {
        int changed = 0;
        int unchanged = 0;
        int failed = 0;
        for (String topic : admin.listTopics()) {
            try {
                if (alter(topic, changes)) {
                    changed++;
                } else {
                    unchanged++;
                }
            } catch (TidemarkException e) {
                // Without a controller, each further topic would wait for the same timeout.
                if (e.retriable()) {
                    throw e;
                }
                err.println(
                        "cannot change topic=" + topic + ": " + LogText.escapeWhole(String.valueOf(e.getMessage())));
                failed++;
            }
        }
        out.println("changed=" + changed + " unchanged=" + unchanged + " failed=" + failed);
        return failed == 0;
    }

    private boolean alter(String topic, Map<String, String> changes) {
        Map<String, String> own = new TreeMap<>(changes);
        if (RetryTopics.matches(topic)) {
            // Such a topic is always fsynced.
            own.remove("durability");
        }
        try {
            admin.alterTopic(topic, own);
        } catch (TidemarkException e) {
            if (e.reason() == ErrorCode.NO_CHANGE || e.reason() == ErrorCode.UNKNOWN_TOPIC) {
                return false;
            }
            throw e;
        }
        out.println("changed topic=" + topic + " " + own);
        return true;
    }
}
