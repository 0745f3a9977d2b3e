/*
 * Imitates the fsyncs of a cloud volume in a process that preloads this library (LD_PRELOAD). See jmh/comparison.md.
 *
 * The process's fsyncs get turns, 3,000 per second. Each does its real work, and returns no earlier than 1 ms after
 * its turn began, so fsyncs overlap. This applies only while the file exists that CLOUD_DISK_SWITCH names, so that
 * one warm process can be measured on both disks.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define SECOND_NS INT64_C(1000000000)
#define LATENCY_NS (SECOND_NS / 1000)
#define TURN_NS (SECOND_NS / 3000)

static const char *switch_file;
static _Atomic int64_t next_turn_ns;

__attribute__((constructor)) static void read_environment(void) {
    switch_file = getenv("CLOUD_DISK_SWITCH");
}

static int64_t now_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * SECOND_NS + now.tv_nsec;
}

/* Returns when the turn begins. An idle disk saves no turns for later. */
static int64_t take_turn(void) {
    int64_t now = now_ns();
    int64_t next = atomic_load(&next_turn_ns);
    int64_t turn;
    do {
        turn = next > now ? next : now;
    } while (!atomic_compare_exchange_weak(&next_turn_ns, &next, turn + TURN_NS));
    return turn;
}

static int slow_call(long number, long first, long second, long third) {
    if (switch_file == NULL || access(switch_file, F_OK) != 0) {
        return (int) syscall(number, first, second, third);
    }
    int64_t end_ns = take_turn() + LATENCY_NS;
    int result = (int) syscall(number, first, second, third);
    /* clock_nanosleep returns its error, and so keeps the errno of the real call. */
    struct timespec end = {.tv_sec = end_ns / SECOND_NS, .tv_nsec = end_ns % SECOND_NS};
    while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL) == EINTR) {
    }
    return result;
}

int fsync(int file) {
    return slow_call(SYS_fsync, file, 0, 0);
}

int fdatasync(int file) {
    return slow_call(SYS_fdatasync, file, 0, 0);
}

int msync(void *address, size_t length, int flags) {
    if ((flags & MS_SYNC) == 0) {
        return (int) syscall(SYS_msync, address, length, flags);
    }
    return slow_call(SYS_msync, (long) address, (long) length, flags);
}
