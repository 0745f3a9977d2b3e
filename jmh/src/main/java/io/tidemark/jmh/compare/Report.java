package io.tidemark.jmh.compare;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/** One run of the command, as stored in JSON. */
record Report(String date, String commit, String mode, String machine, String peers, List<Result> rows) {
    private static final ObjectMapper JSON =
            new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

    Report {
        Objects.requireNonNull(mode, "no mode");
        Objects.requireNonNull(machine, "no machine");
        Objects.requireNonNull(rows, "no rows");
    }

    /** Describes this run; the caller adds the rows. */
    static Report start(Effort effort) throws IOException {
        String processor = Files.readAllLines(Path.of("/proc/cpuinfo")).stream()
                .filter(line -> line.startsWith("model name"))
                .map(line -> line.substring(line.indexOf(':') + 1).strip())
                .findFirst()
                .orElse(System.getProperty("os.arch"));
        OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        String machine = String.format(
                Locale.ROOT,
                "%d cores (%s), %.0f GiB, %s %s, %s, JDK %s",
                system.getAvailableProcessors(),
                processor,
                system.getTotalMemorySize() / (double) (1 << 30),
                system.getName(),
                system.getVersion().replaceFirst("[-+].*", ""),
                Files.getFileStore(Path.of(System.getProperty("java.io.tmpdir")))
                        .type(),
                System.getProperty("java.version"));
        return new Report(
                LocalDate.now(ZoneOffset.UTC).toString(),
                System.getProperty("tidemark.commit", "unknown"),
                effort.name().toLowerCase(Locale.ROOT),
                machine,
                System.getProperty("tidemark.peers", "unknown"),
                new ArrayList<>());
    }

    static Report read(Path file) throws IOException {
        try {
            return JSON.readValue(file.toFile(), Report.class);
        } catch (IOException e) {
            throw new IOException("cannot read a result of --json: file=" + file + ", cause=" + e.getMessage(), e);
        }
    }

    void write(Path file) throws IOException {
        JsonNode tree = JSON.valueToTree(this);
        for (int i = 0; i < rows.size(); i++) {
            if (!rows.get(i).failed()) {
                ((ObjectNode) tree.get("rows").get(i))
                        .set("summary", JSON.valueToTree(rows.get(i).summary()));
            }
        }
        Files.writeString(file, tree.toPrettyString() + "\n");
    }
}
