package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openjdk.jcstress.Options;
import org.openjdk.jcstress.infra.Status;
import org.openjdk.jcstress.infra.TestInfo;
import org.openjdk.jcstress.infra.collectors.TestResult;
import org.openjdk.jcstress.infra.runners.ForkedTestConfig;
import org.openjdk.jcstress.infra.runners.Runner;
import org.openjdk.jcstress.infra.runners.TestConfig;
import org.openjdk.jcstress.infra.runners.TestList;
import org.openjdk.jcstress.os.AffinityMode;
import org.openjdk.jcstress.os.NodeType;
import org.openjdk.jcstress.os.SchedulingClass;
import org.openjdk.jcstress.vm.CompileMode;

/**
 * Runs each jcstress test briefly in this JVM, because jcstress's own runner first probes the machine and the JVM for
 * many seconds.
 */
@Tag("c2")
@Tag("slow")
class JcstressTest {
    private static final String MILLISECONDS = "tidemark.jcstress.ms";

    // ST-14, ST-30: nothing is seen that the order of publishing forbids.
    @ParameterizedTest
    @ValueSource(classes = {FirstIndexAccess.class, PublishOrder.class})
    void shouldSeeNoForbiddenOutcome(Class<?> test) throws Exception {
        String time = System.getProperty(MILLISECONDS, Boolean.getBoolean("tidemark.long") ? "1000" : "250");
        // Threads that wait for each other yield, because there may be fewer processors than threads.
        Options options = new Options(
                new String[] {"-time", time, "-strideSize", "16", "-strideCount", "8", "-spinStyle", "THREAD_YIELD"});
        assertTrue(options.parse());
        TestInfo info = TestList.getInfo(test.getName());
        SchedulingClass anywhere = new SchedulingClass(AffinityMode.NONE, info.threads(), NodeType.PACKAGE);
        TestConfig config = new TestConfig(options, info, 0, List.of(), CompileMode.UNIFIED, anywhere);
        Runner<?> runner = Class.forName(info.generatedRunner())
                .asSubclass(Runner.class)
                .getConstructor(ForkedTestConfig.class)
                .newInstance(new ForkedTestConfig(config));
        TestResult result = runner.run();
        result.setConfig(config);
        assertEquals(Status.NORMAL, result.status(), () -> String.join("\n", result.getMessages()));
        Map<String, Long> outcomes = new TreeMap<>();
        result.getStateKeys().forEach(outcome -> outcomes.put(outcome, result.getCount(outcome)));
        assertTrue(result.grading().isPassed, () -> outcomes + ": " + result.grading().failureMessages);
        assertTrue(result.getTotalCount() > 1000, outcomes::toString);
        System.err.println(test.getSimpleName() + outcomes);
    }
}
