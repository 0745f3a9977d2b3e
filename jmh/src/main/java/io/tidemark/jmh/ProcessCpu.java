package io.tidemark.jmh;

import com.sun.management.OperatingSystemMXBean;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;

/** The CPU time of this process. On few cores, JIT compilation continues long after a warm-up and hides small costs. */
final class ProcessCpu {
    /** Keeps compiler threads alive, so that their time stays known. */
    static final String JVM_FLAG = "-XX:-UseDynamicNumberOfCompilerThreads";

    private static final OperatingSystemMXBean SYSTEM =
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    private static final long TICK_NS = 10_000_000;

    private ProcessCpu() {}

    /** Returns user and system time. The compiler's share is subtracted only on Linux. */
    static long withoutCompilerNs() {
        long cpuNs = SYSTEM.getProcessCpuTime();
        File[] threads = new File("/proc/self/task").listFiles();
        for (int i = 0; threads != null && i < threads.length; i++) {
            cpuNs -= compilerTicks(threads[i]) * TICK_NS;
        }
        return cpuNs;
    }

    private static long compilerTicks(File thread) {
        try {
            String stat = Files.readString(thread.toPath().resolve("stat"));
            if (!stat.contains(" CompilerThre)")) {
                return 0;
            }
            // utime and stime are the 12th and 13th fields after the name.
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            return Long.parseLong(fields[11]) + Long.parseLong(fields[12]);
        } catch (IOException threadEnded) {
            return 0;
        }
    }
}
