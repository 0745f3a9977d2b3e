package io.tidemark.broker;

import io.tidemark.text.LogText;
import io.tidemark.transport.http.HttpAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Collects configuration errors so that one exception reports them all. */
final class ConfigProblems {

    private final List<String> problems = new ArrayList<>();

    void add(String problem) {
        problems.add(problem);
    }

    void checkRange(String name, long value, long min, long max) {
        if (value < min || value > max) {
            problems.add(name + " must be between " + min + " and " + max + ": " + name + "=" + value);
        }
    }

    void checkDuration(String name, Duration value, Duration min, Duration max) {
        if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
            problems.add(name + " must be between " + min + " and " + max + ": " + name + "=" + value);
        }
    }

    void checkHttpListen(String address) {
        try {
            if (!address.isEmpty()) {
                HttpAddress.parse(address);
            }
        } catch (IllegalArgumentException malformed) {
            add("invalid HTTP address: http.listen=" + LogText.escape(address) + "; " + malformed.getMessage());
        }
    }

    List<String> list() {
        return List.copyOf(problems);
    }

    void throwIfAny() {
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(
                    "invalid broker configuration: " + LogText.escape(String.join("; ", problems)));
        }
    }
}
