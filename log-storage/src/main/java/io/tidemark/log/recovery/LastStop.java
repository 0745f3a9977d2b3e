package io.tidemark.log.recovery;

/** How a log was last stopped, which determines how much must be validated. */
public enum LastStop {
    /** Everything was flushed and truncated: nothing needs to be scanned. */
    CLEAN,
    /** The process crashed, but the page cache survived. */
    PROCESS_ENDED,
    /** The machine may have crashed, so any part of the unflushed data may be missing. */
    MACHINE_ENDED
}
