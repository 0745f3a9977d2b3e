package io.tidemark.jmh;

import com.sun.management.OperatingSystemMXBean;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;

/** The CPU time of this process. On few cores, JIT compilation continues long after a warm-up and hides small costs. */
final class ProcessCpu {
    /** Keeps compiler threads alive, so that their time stays known. */
    static final String JVM_FLAG = "-XX:-UseDynamicNumberOfCompilerThreads";

    private static final OperatingSystemMXBean SYSTEM =
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    private static final long TICK_NS = 10_000_000;
    private static final List<File> COMPILERS = findCompilers();

    private ProcessCpu() {}

    /** Returns user and system time. The compiler's share is subtracted only on Linux. */
    static long withoutCompilerNs() {
        long cpuNs = SYSTEM.getProcessCpuTime();
        for (File thread : COMPILERS) {
            // utime and stime are the 12th and 13th fields after the name.
            String stat = statOf(thread);
            if (stat.isEmpty()) {
                throw new IllegalStateException("a compiler thread has ended; start the JVM with " + JVM_FLAG);
            }
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            cpuNs -= (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) * TICK_NS;
        }
        return cpuNs;
    }

    private static List<File> findCompilers() {
        File[] threads = new File("/proc/self/task").listFiles();
        return threads == null
                ? List.of()
                : Arrays.stream(threads)
                        .filter(thread -> statOf(thread).contains(" CompilerThre)"))
                        .toList();
    }

    private static String statOf(File thread) {
        try {
            return Files.readString(thread.toPath().resolve("stat"));
        } catch (IOException threadEnded) {
            return "";
        }
    }
}
