package io.tidemark.log.io;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.condition.DisabledIfEnvironmentVariable;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The directory looks healthy in every case, as it can on a failed disk. RealDiskTest covers translated errors. */
@DisabledOnOs(OS.WINDOWS)
class OsErrorsTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @DisabledIfEnvironmentVariable(named = "LANG", matches = "(?!en|C|POSIX).+")
    @ValueSource(strings = {"Read-only file system", "Input/output error", "Structure needs cleaning"})
    void shouldKeepTheErrorOfAFailedDisk(String reason) throws IOException {
        final IOException ofCall = new FileSystemException("file", null, reason);
        final IOException ofWrite = new IOException(reason);

        assertSame(ofCall, OsErrors.ofCreate(directory.resolve("No space left on device"), ofCall));
        assertSame(ofCall, OsErrors.ofRename(directory.resolve("new"), ofCall));
        assertSame(ofWrite, OsErrors.ofWrite(Files.createFile(directory.resolve("old")), ofWrite));
    }

    @ParameterizedTest
    @ValueSource(strings = {"No space left on device", "Disk quota exceeded", "Quota exceeded", "File too large"})
    void shouldRecognizeALackOfSpaceWhateverIsFreeNow(String reason) throws IOException {
        final IOException ofCall = new FileSystemException("file", null, reason);
        final IOException ofWrite =
                OsErrors.ofWrite(Files.createFile(directory.resolve("old")), new IOException(reason));

        assertInstanceOf(NoSpaceException.class, OsErrors.ofCreate(directory.resolve("new"), ofCall));
        assertInstanceOf(NoSpaceException.class, ofWrite);
        assertTrue(String.valueOf(ofWrite.getMessage()).endsWith(reason));
    }
}
