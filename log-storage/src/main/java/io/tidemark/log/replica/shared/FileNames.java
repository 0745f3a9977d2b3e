package io.tidemark.log.replica.shared;

import io.tidemark.log.LogStore;
import java.util.regex.Pattern;

/** How the disk of a {@link LogStore} treats names, which limits the topics that it can hold. */
public enum FileNames {
    /** Every valid topic name works, as is usual on Linux. */
    CASE_SENSITIVE,
    /** Topics whose names differ in case only would share their directories, as is usual on macOS. */
    CASE_INSENSITIVE,
    /** Case-insensitive, and names such as {@code aux.events} refer to devices. */
    WINDOWS;

    private static final Pattern DEVICE = Pattern.compile("(?i)(con|prn|aux|nul|com[0-9]|lpt[0-9])\\..*");

    /** Returns whether {@code Orders} and {@code orders} are the same name. */
    public boolean ignoresCase() {
        return this != CASE_SENSITIVE;
    }

    /** Returns whether the directories of a topic with this name would refer to a device. */
    public boolean reserves(String topic) {
        return this == WINDOWS && DEVICE.matcher(topic).matches();
    }
}
