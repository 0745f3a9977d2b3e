package io.tidemark.tools.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.Log;
import io.tidemark.log.PowerFailures;
import io.tidemark.log.checkpoint.FileIdentity;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.testing.MemoryDisk;
import io.tidemark.tools.system.Directories;
import io.tidemark.tools.verify.DirectoryCheck;
import io.tidemark.tools.verify.Finding;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Requires that {@code log verify} and {@link Log#verify} accept what a power failure has left, without an alarm. */
public final class ImageVerifier implements PowerFailures.Inspector {
    private static final Pattern ALARM = Pattern.compile("corrupt|records are missing|restore it|salvage");
    /** An open rejects such a log too. */
    private static final String UNFINISHED = "the restore or backup that writes this log has not finished";

    @Override
    public void inspect(FileSystem disk, Path image) throws IOException {
        if (!disk.exists(LogFile.META.in(image))) {
            // The power failed before this became a data directory.
            return;
        }
        Path copy = MemoryDisk.createDirectory();
        try {
            export(disk, image, copy);
            // Not through the command line, whose parser takes longer than the check.
            List<Finding> findings = new ArrayList<>();
            new DirectoryCheck(findings::add, false, new CodecOpener())
                    .ignoring(new StaleNotice(System.err))
                    .run(copy);
            if (findings.stream().noneMatch(finding -> finding.what().contains(UNFINISHED))) {
                findings.removeIf(finding ->
                        finding.isNote() && !ALARM.matcher(finding.toLine()).find());
                assertEquals(List.of(), findings, image::toString);
                // The salvage of a replica also needs the records below its high watermark.
                if (!Files.exists(LogFile.HIGH_WATERMARKS.in(copy))) {
                    // It needs the topic id too, which is durable only after the replica's first flush.
                    List<String> problems = Log.verify(copy).problems().stream()
                            .filter(problem -> !problem.startsWith("the topic id "))
                            .toList();
                    assertEquals(List.of(), problems, image::toString);
                }
            }
        } finally {
            Directories.delete(copy);
        }
    }

    private static void export(FileSystem disk, Path from, Path to) throws IOException {
        for (Path entry : disk.list(from)) {
            Path target = to.resolve(entry.getFileName().toString());
            if (disk.isDirectory(entry)) {
                export(disk, entry, Files.createDirectory(target));
            } else {
                try (FileHandle file = disk.open(entry, FileSystem.OpenMode.READ)) {
                    ByteBuffer content = ByteBuffer.allocate((int) file.size());
                    file.read(content, 0);
                    Files.write(target, content.array());
                }
            }
        }
        claim(to);
    }

    /** Stores the identity of the exported files in their bounds file, or they would count as a copy. */
    private static void claim(Path log) throws IOException {
        FileSystem machine = new SystemFileSystem();
        Path bounds = LogFile.BOUNDS.in(log);
        String text = SmallFile.readSealed(machine, bounds);
        if (text != null) {
            FileIdentity files = FileIdentity.of(machine, log);
            String claimed = text.replaceFirst("inodes=\\d+", "inodes=%019d".formatted(files.inodes()))
                    .replaceFirst("changedMs=\\d+", "changedMs=%019d".formatted(files.changedMs()));
            Files.writeString(bounds, SmallFile.sealed(claimed));
        }
    }
}
