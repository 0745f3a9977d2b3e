package io.tidemark.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ScramCredentialsFileTest {
    private static final char[] PASSWORD = "open-sesame".toCharArray();

    private final Path path;
    private final ScramCredentialsFile file;

    ScramCredentialsFileTest(@TempDir Path directory) {
        path = directory.resolve("users");
        file = ScramCredentialsFile.at(path);
    }

    @Test
    void shouldAddReplaceAndRemoveUsersInAPrivateFile() throws IOException {
        assertTrue(file.put("zoë", PASSWORD));
        assertTrue(file.put("app", PASSWORD));
        assertFalse(file.put("app", PASSWORD));
        assertEquals(List.of("app", "zoë"), file.users());
        assertTrue(file.remove("zoë"));
        assertFalse(file.remove("zoë"));
        assertEquals(List.of("app"), file.users());
        if (!OS.WINDOWS.isCurrentOs()) {
            assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(path)));
        }
        assertFalse(Files.readString(path).contains("open-sesame"));
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege there")
    void shouldKeepCommentsAndLinksOfAFileEditedOnWindows() throws IOException {
        file.put("a", PASSWORD);
        Files.writeString(path, "\uFEFF" + Files.readString(path).replace("\n", " \r\n") + "\r\n# billing");
        Path link = Files.createSymbolicLink(path.resolveSibling("link"), path);
        ScramCredentialsFile.at(link).put("b", PASSWORD);
        assertEquals(List.of("a", "b"), file.users());
        assertTrue(Files.readAllLines(path).contains("# billing"));
    }

    @Test
    void shouldAcceptLatin1InACommentButNotInAName() throws IOException {
        file.put("jörg", PASSWORD);
        String text = Files.readString(path);
        Files.writeString(path, "# für\n", ISO_8859_1, StandardOpenOption.APPEND);
        file.put("b", PASSWORD);
        assertEquals(List.of("b", "jörg"), file.users());
        assertTrue(Files.readAllLines(path).contains("# f?r"));

        Files.writeString(path, text, ISO_8859_1);
        assertEquals(
                "line 3 of the credentials file " + path + " is not UTF-8 (save the file as UTF-8)",
                assertThrows(IllegalArgumentException.class, file::users).getMessage());
    }

    @Test
    void shouldNameABadLineWithoutItsContentAndChangeNothing() throws IOException {
        file.put("open-sesame", PASSWORD);
        String valid = Files.readString(path);
        String entry = Files.readAllLines(path).get(2);
        for (String line : List.of("app=open-sesame", "app open-sesame", entry, "x" + entry.substring(0, 90))) {
            Files.writeString(path, valid + line);
            String message = assertThrows(IllegalArgumentException.class, () -> file.put("b", PASSWORD))
                    .toString();
            assertTrue(message.contains("file=" + path + ", line=5"), message);
            assertFalse(message.contains("sesame"), message);
            assertEquals(valid + line, Files.readString(path));
        }
    }

    @Test
    void shouldRejectInvalidNamesAndPasswords() {
        for (String name : List.of("", "a b", "a\nb", "#a", "*", "a;b", "ANONYMOUS", "x".repeat(129))) {
            assertThrows(IllegalArgumentException.class, () -> file.put(name, PASSWORD), name);
        }
        assertThrows(IllegalArgumentException.class, () -> file.put("a", new char[0]));
        assertThrows(IllegalArgumentException.class, () -> file.put("a", new char[] {Character.MIN_SURROGATE}));
        assertFalse(Files.exists(path));
    }

    @Test
    void shouldKeepConcurrentChanges() throws Exception {
        List<String> names = List.of("a", "b", "c", "d");
        List<FutureTask<Boolean>> edits = names.stream()
                .map(name ->
                        new FutureTask<>(() -> ScramCredentialsFile.at(path).put(name, PASSWORD)))
                .toList();
        edits.forEach(edit -> new Thread(edit).start());
        for (FutureTask<Boolean> edit : edits) {
            assertTrue(edit.get());
        }
        assertEquals(names, file.users());
    }

    @ParameterizedTest
    @ValueSource(strings = {"rw-r-----", "r--r-----", "rw-rw-rw-"})
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "files have no mode there")
    void shouldKeepOwnerGroupAndMode(String mode) throws IOException {
        file.put("a", PASSWORD);
        Path lock = path.resolveSibling("users.lock");
        Files.delete(lock);
        if (Files.getAttribute(path, "unix:uid").equals(0)) {
            Files.setAttribute(path, "unix:uid", 4711);
            Files.setAttribute(path, "unix:gid", 4712);
        }
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
        var before = Files.readAttributes(path, "unix:uid,gid,mode");

        file.put("b", PASSWORD);
        file.remove("a");

        assertEquals(List.of("b"), file.users());
        assertEquals(before, Files.readAttributes(path, "unix:uid,gid,mode"));
        assertEquals(Files.getOwner(path), Files.getOwner(lock));
        try (var files = Files.list(path.getParent())) {
            assertEquals(List.of(path, lock), files.sorted().toList());
        }
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege there")
    void shouldCreateTheFileThatALinkNames() throws IOException {
        Path link = Files.createSymbolicLink(path.resolveSibling("link"), path.getFileName());

        ScramCredentialsFile.at(link).put("a", PASSWORD);

        assertTrue(Files.isSymbolicLink(link));
        assertEquals(List.of("a"), file.users());
    }
}
