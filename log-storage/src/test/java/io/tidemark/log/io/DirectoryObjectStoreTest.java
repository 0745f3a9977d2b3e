package io.tidemark.log.io;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DirectoryObjectStoreTest extends ObjectStoreContract {
    @TempDir
    Path directory;

    @Override
    protected ObjectStore newClient() {
        return new DirectoryObjectStore(directory.resolve("store"));
    }

    @Override
    protected int rounds() {
        return Boolean.getBoolean("tidemark.long") ? 200 : 10;
    }

    @Test
    void shouldNotCreateAMissingDirectoryForOtherWrites() throws IOException {
        final Path missing = directory.resolve("unmounted");
        final ObjectStore unmounted = new DirectoryObjectStore(missing);

        assertThrows(NoSuchFileException.class, () -> unmounted.put("d/key", 0, InputStream::nullInputStream));
        assertNull(unmounted.replace("key", "version", bytes(1)));

        assertFalse(Files.exists(missing));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "../key", "/key", "d//key", "d/", "Key", ".lock"})
    void shouldRejectAnInvalidKey(String key) {
        assertThrows(IllegalArgumentException.class, () -> put(key, bytes(1)));
    }
}
