package io.tidemark.sim;

/**
 * One thing that goes wrong in a run, planned before it, so that a shorter list of the same faults can be tried.
 *
 * @param atNs when, from the start of the run
 * @param kind what
 * @param broker whom it meets
 * @param other the other end of a path
 * @param durationNs how long it lasts
 * @param number what else there is to choose
 */
record Fault(long atNs, Kind kind, int broker, int other, long durationNs, int number) {
    /** Kinds of faults, each with its number (F01 and on). */
    enum Kind {
        /** F01, F04: the process is killed and started again. */
        KILL(Family.PROCESS),
        /** F01, F04: the process that leads a partition is killed and started again. */
        KILL_LEADER(Family.PROCESS),
        /** F01: the process dies inside a call of its disk. */
        CRASH_IN_DISK_CALL(Family.PROCESS),
        /** F02, F11: power fails; what was not forced is lost. */
        POWER(Family.PROCESS),
        /** F03, F09: the process stands still. */
        PAUSE(Family.PROCESS),
        /** F06: the broker is stopped in good order and started again. */
        STOP(Family.PROCESS),
        /** F24, F28: a path is cut both ways. */
        CUT(Family.NETWORK),
        /** F28: a path is cut one way. */
        CUT_ONE_WAY(Family.NETWORK),
        /** F28, F30: a broker is cut from all others. */
        ISOLATE(Family.NETWORK),
        /** F30: a broker is cut from the clients. */
        CUT_CLIENTS(Family.NETWORK),
        /** F31: connections are reset in the middle of what they send. */
        RESET(Family.NETWORK),
        /** F33: batches are damaged on their way. */
        DAMAGE(Family.NETWORK),
        /** F31, F34: something refuses connections in the name of a broker that lives. */
        REFUSE(Family.NETWORK),
        /** F32: a path is slow. */
        SLOW(Family.NETWORK),
        /** F09: a machine is slow. */
        SLOW_MACHINE(Family.PROCESS),
        /** F30, F40: a broker does not reach coordination, and knows. */
        COORDINATION_DOWN(Family.COORDINATION),
        /** F40: a broker's messages to coordination vanish. */
        COORDINATION_SILENT(Family.COORDINATION),
        /** F40: nobody reaches coordination. */
        COORDINATION_ALL_DOWN(Family.COORDINATION),
        /** F39: the service ends a session. */
        EXPIRE(Family.COORDINATION),
        /** F41: a request is lost. */
        LOSE_REQUEST(Family.COORDINATION),
        /** F41: an answer is lost, the write is applied. */
        LOSE_ANSWER(Family.COORDINATION),
        /** F41: writes are applied, and their writer does not learn it. */
        LOSE_WRITE_ANSWER(Family.COORDINATION),
        /** F41: a request is applied long after its sender gave it up. */
        DELAY_REQUEST(Family.COORDINATION),
        /** F43: watches are told late. */
        HOLD_WATCHES(Family.COORDINATION),
        /** F44: watches start anew. */
        RESYNC(Family.COORDINATION),
        /** F14: a write fails. */
        WRITE_ERROR(Family.DISK),
        /** F15: a force fails. */
        FORCE_ERROR(Family.DISK),
        /** F16: the disk is full for a while. */
        DISK_FULL(Family.DISK),
        /** F01: a client is killed, and another begins. */
        KILL_CLIENT(Family.CLIENT),
        /** F35: the wall clock jumps. */
        CLOCK_JUMP(Family.PROCESS),
        /** F51: a partition is to have other replicas. */
        MOVE(Family.ADMIN),
        /** F51: moves are to be undone. */
        CANCEL_MOVES(Family.ADMIN),
        /** F51: preferred leaders are to lead. */
        ELECT_PREFERRED(Family.ADMIN),
        /** F51: a topic is to have another minimum of in-sync replicas. */
        ALTER_TOPIC(Family.ADMIN),
        /** F51: a topic is to be made, or to have more partitions. */
        MAKE_TOPIC(Family.ADMIN),
        /** F51: a topic is to be deleted, and maybe made again at once. */
        DELETE_TOPIC(Family.ADMIN),

        // Those from here on are drawn beside the others, so that a seed stays the run that it was before they came.

        /** F09: one agent of a process stands still while the others go on. */
        STALL(Family.PROCESS),
        /** F11, F12, F13: power fails; of what was not forced any part is left, by sectors and by names. */
        POWER_TORN(Family.PROCESS),
        /** F04: the process is killed and starts at another address. */
        CHANGE_ADDRESS(Family.FOLDER),
        /** F05: the process is killed and starts with an empty disk. */
        EMPTY_DISK(Family.FOLDER),
        /** F05: the process is killed and starts with an older copy of its folder. */
        OLD_FOLDER(Family.FOLDER),
        /** F19, F20: the process is killed; files that its logs can replace are damaged, empty or gone at its start. */
        DAMAGE_FILES(Family.FOLDER),
        /** F14, F21: a call of the disk that is no write fails. */
        CALL_ERROR(Family.DISK),
        /** F16, F22: nothing can be written for a while, for want of space or of leave. */
        READ_ONLY(Family.DISK),
        /** F08: a page behind a mapping cannot be had. */
        MAPPING_ERROR(Family.DISK),
        /** F29: a path is cut and healed again and again. */
        FLAP(Family.NETWORK),
        /** F34: the name of a machine is not resolved. */
        UNRESOLVED(Family.NETWORK),
        /** F38: a client's wall clock jumps, and with it the times of its records. */
        CLIENT_CLOCK(Family.CLIENT),
        /** F52: a consumer goes back to where it was before. */
        SEEK(Family.CLIENT),

        // Those from here on are drawn for one run of four, beside all others.

        /** F47: the service refuses a number of calls, of which it takes only so many at once. */
        REFUSE_CALLS(Family.STORE),
        /** F48: there are many partitions, and all that a broker leads lose their leader with it. */
        HERD(Family.STORE),
        /** F49: a person writes to the store what belongs there, what does not, and what nobody can read. */
        EDIT_STORE(Family.STORE),

        // Those from here on are drawn for one run of four as well, but for none that a test names.

        /** F03: the process stands still for ten times the life of its session. */
        LONG_PAUSE(Family.PROCESS),
        /** F29: all paths of a broker come and go, each in its own time. */
        FLAP_ALL(Family.NETWORK),
        /** F52: a consumer reads now and then only. */
        SLOW_CONSUMER(Family.CLIENT),
        /** F19: a bit of a closed segment changes, which nobody may ever read. */
        ROT(Family.DISK),

        // Those from here on are the newest, drawn for one run of five, and for none that a test names either.

        /** F05: the process is killed, and somebody starts another broker with its folder, which has to refuse. */
        FOREIGN_FOLDER(Family.FOLDER),
        /** F34: the name of a machine leads to another one. */
        MISDIRECT(Family.NETWORK),
        /** F36: the monotonic clock of a machine goes much faster or slower than sessions allow for. */
        CLOCK_RATE(Family.PROCESS),
        /** F45: sessions live longer than their time, as when the service has a new leader. */
        KEEP_SESSIONS(Family.COORDINATION),
        /** F49: the process restarts and finds an earlier revision of the store. Drawn only by plans that name it. */
        ROLL_BACK_STORE(Family.FOLDER);

        private final Family family;

        Kind(Family family) {
            this.family = family;
        }

        /** Who does it. */
        Family family() {
            return family;
        }

        /** Whether runs are made of it, and of some others of its like. */
        boolean isUsual() {
            return compareTo(STALL) < 0 && family != Family.ADMIN;
        }

        /** Whether it is drawn by chance of its own. */
        boolean isDrawnBeside() {
            return compareTo(STALL) >= 0 && compareTo(LONG_PAUSE) < 0 && !isRare();
        }

        /** Whether it is drawn for few runs only. */
        boolean isRare() {
            return family == Family.STORE;
        }

        /** Whether it came after the seeds that tests name, which must not have it. */
        boolean isLate() {
            return compareTo(LONG_PAUSE) >= 0 && compareTo(FOREIGN_FOLDER) < 0;
        }

        /** Whether it came after those. */
        boolean isNewest() {
            return compareTo(FOREIGN_FOLDER) >= 0 && this != ROLL_BACK_STORE;
        }
    }

    /** What a fault is done to. */
    enum Family {
        PROCESS,
        FOLDER,
        NETWORK,
        DISK,
        COORDINATION,
        CLIENT,
        STORE,
        ADMIN
    }

    @Override
    public String toString() {
        return String.format(
                "%8.3f s  %-22s broker=%d other=%d for %.3f s, number=%d",
                atNs / 1e9, kind, broker, other, durationNs / 1e9, number);
    }
}
