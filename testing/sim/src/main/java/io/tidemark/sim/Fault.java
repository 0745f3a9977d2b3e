package io.tidemark.sim;

/**
 * A planned fault. Faults are planned before the run, so that a failing plan can be shrunk.
 *
 * @param atNs the time since the start of the run
 * @param kind the kind of fault
 * @param broker the affected broker
 * @param other the other end of a network path
 * @param durationNs the duration
 * @param number a random value for any further choice
 */
record Fault(long atNs, Kind kind, int broker, int other, long durationNs, int number) {
    /** The kinds of faults, with their ids in docs/internals/testing.md. */
    enum Kind {
        /** F01, F04: the process is killed and started again. */
        KILL(Family.PROCESS),
        /** F01, F04: the process that leads a partition is killed and started again. */
        KILL_LEADER(Family.PROCESS),
        /** F01: the process dies during a disk call. */
        CRASH_IN_DISK_CALL(Family.PROCESS),
        /** F02, F11: power fails, and unflushed data is lost. */
        POWER(Family.PROCESS),
        /** F03, F09: the process pauses. */
        PAUSE(Family.PROCESS),
        /** F06: the broker shuts down cleanly and restarts. */
        STOP(Family.PROCESS),
        /** F24, F28: a network partition between two brokers. */
        CUT(Family.NETWORK),
        /** F28: a one-way network partition. */
        CUT_ONE_WAY(Family.NETWORK),
        /** F28, F30: a broker is partitioned from all others. */
        ISOLATE(Family.NETWORK),
        /** F30: a broker is partitioned from the clients. */
        CUT_CLIENTS(Family.NETWORK),
        /** F31: connections are reset in mid-stream. */
        RESET(Family.NETWORK),
        /** F33: batches are corrupted in transit. */
        CORRUPT_IN_TRANSIT(Family.NETWORK),
        /** F31, F34: connections to a live broker are refused. */
        REFUSE(Family.NETWORK),
        /** F32: a path is slow. */
        SLOW(Family.NETWORK),
        /** F09: a machine is slow. */
        SLOW_MACHINE(Family.PROCESS),
        /** F30, F40: a broker is disconnected from the coordination service. */
        COORDINATION_DOWN(Family.COORDINATION),
        /** F40: a broker's coordination requests are silently dropped. */
        COORDINATION_SILENT(Family.COORDINATION),
        /** F40: all brokers lose the coordination service. */
        COORDINATION_ALL_DOWN(Family.COORDINATION),
        /** F39: the service expires a session. */
        EXPIRE(Family.COORDINATION),
        /** F41: a request is lost. */
        LOSE_REQUEST(Family.COORDINATION),
        /** F41: a request is applied, but its reply is lost. */
        LOSE_REPLY(Family.COORDINATION),
        /** F41: the replies to writes are lost. */
        LOSE_WRITE_REPLY(Family.COORDINATION),
        /** F41: a request is applied long after it timed out. */
        DELAY_REQUEST(Family.COORDINATION),
        /** F43: watch events are delayed. */
        HOLD_WATCHES(Family.COORDINATION),
        /** F44: watches restart from a snapshot. */
        RESYNC(Family.COORDINATION),
        /** F14: a write fails. */
        WRITE_ERROR(Family.DISK),
        /** F15: an fsync fails. */
        FSYNC_ERROR(Family.DISK),
        /** F16: the disk is full for a while. */
        DISK_FULL(Family.DISK),
        /** F01: a client is killed and replaced. */
        KILL_CLIENT(Family.CLIENT),
        /** F35: the wall clock jumps. */
        CLOCK_JUMP(Family.PROCESS),
        /** F51: a partition is reassigned. */
        MOVE(Family.ADMIN),
        /** F51: reassignments are cancelled. */
        CANCEL_MOVES(Family.ADMIN),
        /** F51: a preferred leader election. */
        ELECT_PREFERRED(Family.ADMIN),
        /** F51: a topic's min ISR changes. */
        ALTER_TOPIC(Family.ADMIN),
        /** F51: a topic is created or gains partitions. */
        MAKE_TOPIC(Family.ADMIN),
        /** F51: a topic is deleted, and sometimes recreated at once. */
        DELETE_TOPIC(Family.ADMIN),

        // Each group below has its own random stream, so that adding one leaves the other faults of a seed unchanged.
        // The first is used in half of the runs.

        /** F09: one agent of a process stalls. */
        STALL(Family.PROCESS),
        /** F11, F12, F13: power fails, and a random subset of unflushed sectors and directory entries survives. */
        POWER_TORN(Family.PROCESS),
        /** F04: the process is killed and starts at another address. */
        CHANGE_ADDRESS(Family.DIRECTORY),
        /** F05: the process is killed and starts with an empty disk. */
        EMPTY_DISK(Family.DIRECTORY),
        /** F05: the process restarts on an older copy of its data directory. */
        OLD_DIRECTORY(Family.DIRECTORY),
        /** F19, F20: the process restarts with derived files corrupt, empty or missing. */
        CORRUPT_FILES(Family.DIRECTORY),
        /** F14, F21: a disk call other than a write fails. */
        CALL_ERROR(Family.DISK),
        /** F16, F22: all writes fail for a while, for lack of space or permission. */
        READ_ONLY(Family.DISK),
        /** F08: access to a mapped page fails. */
        MAPPING_ERROR(Family.DISK),
        /** F29: a network path flaps. */
        FLAP(Family.NETWORK),
        /** F34: a host name does not resolve. */
        UNRESOLVED(Family.NETWORK),
        /** F38: a client's wall clock jumps, and so do its record timestamps. */
        CLIENT_CLOCK(Family.CLIENT),
        /** F52: a consumer seeks backwards. */
        SEEK(Family.CLIENT),

        // Used in one run in four.

        /** F47: the service throttles requests. */
        THROTTLE_CALLS(Family.STORE),
        /** F48: a broker that leads many partitions dies. */
        HERD(Family.STORE),
        /** F49: an operator writes valid, unrelated or malformed values to the store. */
        EDIT_STORE(Family.STORE),

        // Used in one run in four, independently of the previous group.

        /** F03: the process pauses for ten session timeouts. */
        LONG_PAUSE(Family.PROCESS),
        /** F29: all network paths of a broker flap independently. */
        FLAP_ALL(Family.NETWORK),
        /** F52: a consumer polls rarely. */
        SLOW_CONSUMER(Family.CLIENT),
        /** F19: a bit flips in a sealed segment that may never be read. */
        ROT(Family.DISK),

        // Used in one run in five.

        /** F05: another broker is started on this broker's data directory, and must reject it. */
        FOREIGN_DIRECTORY(Family.DIRECTORY),
        /** F34: a host name resolves to the wrong machine. */
        MISDIRECT(Family.NETWORK),
        /** F36: a monotonic clock drifts more than sessions tolerate. */
        CLOCK_RATE(Family.PROCESS),
        /** F45: sessions outlive their timeout, as after a leader change in the service. */
        KEEP_SESSIONS(Family.COORDINATION),

        // Used in one of four runs without a live move.

        /** F49: the store is restored from a backup. */
        ROLL_BACK_STORE(Family.RESTORE),

        // Used in one run in ten.

        /** F05: the directory is replaced by a snapshot of the running broker, often while all others are down. */
        OLD_SNAPSHOT(Family.DIRECTORY),

        // Used in one run in five.

        /** F54: the metadata is moved to the other coordination store while the brokers run. */
        LIVE_MOVE(Family.LIVE_MOVE),
        /** F54: the command dies at some request. It is then repeated or aborted, or neither. */
        LIVE_MOVE_KILLED(Family.LIVE_MOVE),
        /** F54: a second command starts the same move. */
        LIVE_MOVE_TWICE(Family.LIVE_MOVE),
        /** F54: a second command aborts the move. */
        LIVE_MOVE_ABORTED(Family.LIVE_MOVE),
        /** F54: a second command makes a dry run. */
        LIVE_MOVE_CHECKED(Family.LIVE_MOVE),
        /** F41, F54: a write of the command is lost or applied late, or its reply is lost. */
        LIVE_MOVE_DELAYED(Family.LIVE_MOVE);

        private final Family family;

        Kind(Family family) {
            this.family = family;
        }

        Family family() {
            return family;
        }

        /** Returns whether the kind is in the main group. The following methods identify the other groups, in order. */
        boolean isUsual() {
            return compareTo(STALL) < 0 && family != Family.ADMIN;
        }

        boolean isInSecondGroup() {
            return compareTo(STALL) >= 0 && compareTo(LONG_PAUSE) < 0 && !isStoreFault();
        }

        boolean isStoreFault() {
            return family == Family.STORE;
        }

        boolean isInFourthGroup() {
            return compareTo(LONG_PAUSE) >= 0 && compareTo(FOREIGN_DIRECTORY) < 0;
        }

        boolean isInFifthGroup() {
            return compareTo(FOREIGN_DIRECTORY) >= 0 && compareTo(ROLL_BACK_STORE) < 0;
        }
    }

    /** The component that a fault affects. */
    enum Family {
        PROCESS,
        DIRECTORY,
        NETWORK,
        DISK,
        COORDINATION,
        CLIENT,
        STORE,
        RESTORE,
        ADMIN,
        LIVE_MOVE
    }

    @Override
    public String toString() {
        return String.format(
                "%8.3f s  %-22s broker=%d other=%d for %.3f s, number=%d",
                atNs / 1e9, kind, broker, other, durationNs / 1e9, number);
    }
}
