package io.tidemark.jmh.compare;

import com.sun.management.OperatingSystemMXBean;
import io.tidemark.jmh.cluster.CompilerShare;
import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.profile.InternalProfiler;
import org.openjdk.jmh.results.AggregationPolicy;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.ScalarResult;

/**
 * Adds the metric of {@link CompilerShare} to each iteration of a JMH fork. It asks the JVM, because the code that
 * reads {@code /proc} would itself keep the compilers busy in such short iterations.
 */
public final class CompilerProfiler implements InternalProfiler {
    private final CompilationMXBean compilers = ManagementFactory.getCompilationMXBean();
    private final OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    private long compilerMs;
    private long cpuNs;

    public CompilerProfiler() {}

    @Override
    public String getDescription() {
        return "The JIT compilers' share of the CPU time";
    }

    @Override
    public void beforeIteration(BenchmarkParams benchmark, IterationParams iteration) {
        compilerMs = compilers.getTotalCompilationTime();
        cpuNs = system.getProcessCpuTime();
    }

    @Override
    public List<ScalarResult> afterIteration(
            BenchmarkParams benchmark, IterationParams iteration, IterationResult result) {
        double cpuMs = Math.max(1, (system.getProcessCpuTime() - cpuNs) / 1e6);
        double percent = 100 * (compilers.getTotalCompilationTime() - compilerMs) / cpuMs;
        return List.of(new ScalarResult(CompilerShare.METRIC, percent, "%", AggregationPolicy.AVG));
    }
}
