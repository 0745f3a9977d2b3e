package io.tidemark.tools.memory;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.coordination.fixture.Processes;
import io.tidemark.tools.system.ResourceUsage;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The client process of {@link BoundedMemoryTest}. It runs one load after another, beside a {@link Bystander}. */
public final class LoadMain {
    static final String PASSED = "all loads passed";

    private LoadMain() {}

    /** Takes its own directory, the size factor, the broker's pid, directory and ready line, and the loads to run. */
    public static void main(String[] args) {
        Processes.watchParent(System.in, () -> Runtime.getRuntime().halt(1));
        try {
            ResourceUsage.serve(Path.of(args[0]));
            var self = new MeasuredJvm(ProcessHandle.current(), Path.of(args[0]));
            var broker =
                    new MeasuredJvm(ProcessHandle.of(Long.parseLong(args[2])).orElseThrow(), Path.of(args[3]));
            run(BrokerEndpoints.parse(args[4]), broker, self, Integer.parseInt(args[1]), args[5]);
            System.out.println(PASSED);
        } catch (Throwable e) {
            e.printStackTrace(System.out);
        } finally {
            Runtime.getRuntime().halt(0);
        }
    }

    private static void run(BrokerEndpoints endpoints, MeasuredJvm broker, MeasuredJvm self, int factor, String names)
            throws Exception {
        Map<String, Load> loads = loads(endpoints.protocols());
        loads.keySet().removeIf(name -> !name.matches(names));
        assertFalse(loads.isEmpty(), "no load matches tidemark.memory.loads");
        try (Bystander bystander = new Bystander(endpoints)) {
            bystander.awaitProgress();
            var meter = new Meter(endpoints, broker, self);
            for (Map.Entry<String, Load> load : loads.entrySet()) {
                meter.begin();
                long size;
                try {
                    size = run(load.getValue(), new Phase(endpoints, meter, bystander, factor));
                } catch (Exception | AssertionError e) {
                    throw new AssertionError("a load failed: load=" + load.getKey(), e);
                }
                bystander.awaitProgress();
                meter.end(load.getKey(), size);
            }
        }
    }

    /** No variable refers to the phase afterwards, when its memory must be free. */
    private static long run(Load load, Phase phase) throws Exception {
        try (phase) {
            return load.run(phase);
        }
    }

    private static Map<String, Load> loads(List<Protocol> protocols) {
        Map<String, Load> loads = new LinkedHashMap<>();
        for (Protocol protocol : protocols) {
            loads.put("connections-" + protocol.name(), new Connections(protocol));
            loads.put("requests-" + protocol.name(), new LargeRequests(protocol));
            loads.put("replies-" + protocol.name(), new UnreadReplies(protocol));
            loads.put("reads-" + protocol.name(), new WaitingReads(protocol));
        }
        loads.put("producers", new ProducerIds());
        loads.put("compressed", new CompressedBatches());
        loads.put("prefetch", new Prefetch());
        loads.put("senders", new Senders());
        loads.put("partitions", new Partitions());
        loads.put("groups", new Groups());
        loads.put("segments", new Segments());
        return loads;
    }
}
