package io.tidemark.log.io;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProcessLimitsTest {
    @TempDir
    Path proc;

    @ParameterizedTest
    @CsvSource({"20000,65530,14900", "4096,65530,1948", "1024,65530,-1124", "20000,3000,1400", "unlimited,65530,32665"})
    void shouldFollowTheLowerLimit(String files, String mappings, int spare) throws IOException {
        final Path self = Files.createDirectory(proc.resolve("self"));
        Files.writeString(self.resolve("limits"), "Max open files    " + files + "    1048576    files\n");
        Files.write(self.resolve("fd"), new byte[100]);
        Files.writeString(Files.createDirectories(proc.resolve("sys/vm")).resolve("max_map_count"), mappings + "\n");
        assertEquals(spare, new ProcessLimits(proc).spareMappedFiles());
    }

    @Test
    void shouldSpareNothingIfTheLimitsAreUnknown() {
        assertEquals(Integer.MIN_VALUE, new ProcessLimits(proc).spareMappedFiles());
    }

    @Test
    void shouldReadTheLimitsOfThisProcess() {
        final var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        final long limit = system.getMaxFileDescriptorCount();
        final int spare = new SystemFileSystem().spareMappedFiles();
        assertEquals(limit, SystemFileSystem.openFilesMax());
        assertTrue(spare < limit && (spare > 0 || limit < 16_384), "spare=" + spare + ", limit=" + limit);
    }
}
