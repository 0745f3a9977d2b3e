package io.tidemark.log.layout;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.log.layout.LogFile.Place;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Compares the list of files with the tables of the storage format. */
class LogFileTest {
    private static final Pattern CODE = Pattern.compile("`([^`]+)`");

    /** Returns the names in the first column of a section's first table, without what stands for a variable part. */
    private static Set<String> documented(String heading) throws IOException {
        final List<String> lines = Files.readAllLines(Path.of("../docs/internals/format.md"));
        return lines.stream()
                .dropWhile(line -> !line.equals(heading))
                .dropWhile(line -> !line.startsWith("|"))
                .takeWhile(line -> line.startsWith("|"))
                .flatMap(row ->
                        CODE.matcher(row.substring(0, row.indexOf('|', 1))).results())
                .map(name -> name.group(1).replaceAll("^.*>|/.*$", ""))
                .filter(name -> !name.isEmpty())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Set<String> listed(boolean inDataDirectory) {
        return Arrays.stream(LogFile.values())
                .filter(file -> (file.place() == Place.DATA_DIRECTORY) == inDataDirectory)
                .map(LogFile::text)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Test
    void shouldListTheFilesOfTheStorageFormat() throws IOException {
        assertEquals(documented("## The data directory"), listed(true));
        assertEquals(documented("## The log directory"), listed(false));
    }

    @Test
    void shouldRecognizeNamesInALogDirectory() {
        assertEquals(LogFile.BOUNDS, LogFile.inLogDirectory("tidemark.bounds"));
        assertEquals(LogFile.UNFINISHED, LogFile.inLogDirectory("tidemark.bounds.tmp"));
        assertEquals(LogFile.SEGMENT, LogFile.inLogDirectory("00000000000000000042.log"));
        assertEquals(LogFile.CLEANED, LogFile.inLogDirectory("00000000000000000042.cleaned.tmp"));
        assertEquals(LogFile.DELETED, LogFile.inLogDirectory("00000000000000000042.log.deleted"));
        assertEquals(42, LogFile.INDEX.offsetOf(LogFile.INDEX.nameAt(42)));
        assertNull(LogFile.inLogDirectory("42.log"));
        assertNull(LogFile.inLogDirectory("99999999999999999999.log"));
        assertNull(LogFile.inLogDirectory("meta.properties"));
    }
}
