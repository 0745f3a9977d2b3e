package io.tidemark.broker.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class DiskProbeTest {
    private final FaultyFileSystem disk = new FaultyFileSystem();
    private final List<String> reports = new ArrayList<>();

    private String problem;

    @TempDir
    Path directory;

    private DiskProbe probe;
    private long nowNs;

    @BeforeEach
    void create() {
        probeOn(disk);
    }

    private void probeOn(FileSystem files) {
        probe = new DiskProbe(files, directory, nowNs, text -> problem = text, (reason, cause) -> reports.add(reason));
    }

    private void run(int rounds) {
        for (int i = 0; i < rounds; i++) {
            nowNs += DiskProbe.INTERVAL_NS;
            probe.onTime(nowNs);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"OPEN", "WRITE", "FORCE"})
    void shouldReportALastingErrorOnceWithItsCause(Call call) {
        disk.failAll(call, file -> true, new IOException("Input/output error"));
        run(DiskProbe.FAILURES_MAX - 1);
        disk.heal();
        run(1);
        disk.failAll(call, file -> true, new IOException("Input/output error"));
        run(DiskProbe.FAILURES_MAX - 1);
        assertEquals(List.of(), reports);

        run(1);
        assertEquals(1, reports.size());
        run(DiskProbe.FAILURES_MAX);

        assertEquals(1, reports.size());
        assertTrue(reports.get(0).endsWith("Input/output error"), reports::toString);
    }

    @Test
    void shouldNotTakeAShortageForAFailure() {
        disk.fillDisk();
        run(DiskProbe.FAILURES_MAX);
        disk.heal();
        disk.failAll(Call.OPEN, file -> true, new NoDescriptorException("none left", new IOException()));
        run(DiskProbe.FAILURES_MAX);
        disk.heal();
        disk.usableBytes(0);
        disk.failAll(Call.FORCE, file -> true, new IOException("No space left on device"));
        run(DiskProbe.FAILURES_MAX);

        assertEquals(List.of(), reports);
        assertNull(problem);
    }

    @Test
    void shouldFenceTheBrokerUntilAWriteSucceeds() {
        disk.failAll(Call.FORCE, file -> true, new IOException("Input/output error"));
        run(DiskProbe.FAILURES_TO_FENCE - 1);
        assertNull(problem);
        run(1);
        assertTrue(problem.startsWith("the data directory cannot be written"), problem);

        disk.heal();
        run(1);

        assertNull(problem);
        assertEquals(List.of(), reports);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldResumeOnlyInTheDirectoryThatItHasLocked(boolean isOriginal) throws IOException {
        directory = Files.createDirectory(directory.resolve("data"));
        Files.createFile(directory.resolve(DiskProbe.LOCK_FILE_NAME));
        probeOn(new SystemFileSystem());
        Path away = Files.move(directory, directory.resolveSibling("away"));
        run(DiskProbe.FAILURES_TO_FENCE);

        if (isOriginal) {
            Files.move(away, directory);
        } else {
            Files.createDirectory(directory);
        }
        run(2);

        assertEquals(isOriginal, problem == null, problem);
        assertEquals(isOriginal ? 0 : 1, reports.size(), reports::toString);
    }

    @Test
    void shouldReplaceAFileThatItCannotOpen() throws IOException {
        Path file = Files.createDirectory(directory.resolve(DiskProbe.FILE_NAME));
        probeOn(new SystemFileSystem());

        run(DiskProbe.FAILURES_MAX);

        assertEquals(List.of(), reports);
        assertTrue(Files.isRegularFile(file));
    }
}
