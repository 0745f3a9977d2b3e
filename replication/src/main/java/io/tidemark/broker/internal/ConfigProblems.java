package io.tidemark.broker.internal;

import io.tidemark.log.setting.Setting;
import io.tidemark.text.LogText;
import io.tidemark.transport.http.HttpAddress;
import java.util.ArrayList;
import java.util.List;

/** Collects configuration errors so that one exception reports them all. */
public final class ConfigProblems {

    private final List<String> problems = new ArrayList<>();

    public void add(String problem) {
        problems.add(problem);
    }

    public <T> void checkRange(String name, T value, Setting<T> setting) {
        Setting.Range<T> range = setting.range();
        if (range != null && !range.contains(value)) {
            problems.add(name + " must be between " + range.min() + " and " + range.max() + ": " + name + "=" + value);
        }
    }

    public void checkHttpListen(String address) {
        try {
            if (!address.isEmpty()) {
                HttpAddress.parse(address);
            }
        } catch (IllegalArgumentException malformed) {
            add("invalid HTTP address: http.listen=" + LogText.escape(address) + "; " + malformed.getMessage());
        }
    }

    public List<String> list() {
        return List.copyOf(problems);
    }

    public void throwIfAny() {
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(
                    "invalid broker configuration: " + LogText.escape(String.join("; ", problems)));
        }
    }
}
