package io.tidemark.log.io;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MountIdentityTest {
    @TempDir
    Path root;

    @BeforeEach
    void createKernelFiles() throws IOException {
        final String mounts = """
    30 1 0:40 / / rw - overlay overlay rw
    31 30 7:0 / /data rw shared:1 - ext4 /dev/loop0 rw
    32 30 0:41 / /remote rw - nfs4 server:/ rw
    33 30 0:42 / /memory rw shared:2 - tmpfs tmpfs rw
    """;
        write("proc/self/mountinfo", mounts);
        write("proc/1/mountinfo", mounts);
        write("proc/sys/kernel/osrelease", "4.14.0-generic");
        Files.createDirectories(root.resolve("sys/fs/ext4/loop0"));
        Files.createSymbolicLink(
                Files.createDirectories(root.resolve("sys/dev/block")).resolve("7:0"), Path.of("../../devices/loop0"));
    }

    private void write(String file, String text) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.writeString(root.resolve(file), text);
    }

    private String identity(String device) throws IOException {
        return new MountIdentity(root).ofDevice(device);
    }

    @Test
    void shouldChangeAfterARemountThatReusesDeviceAndMountId() throws IOException {
        final String before = identity("7:0");
        Files.move(root.resolve("sys/fs/ext4/loop0"), root.resolve("unmounted"));
        Files.createDirectory(root.resolve("sys/fs/ext4/loop0"));
        assertNotEquals(before, identity("7:0"));
    }

    @Test
    void shouldKeepAVolumeInANewMountNamespace() throws IOException {
        final String before = identity("7:0");
        write("proc/self/mountinfo", "99 98 7:0 /sub /volume rw - ext4 /dev/loop0 rw");
        assertNotEquals("", before);
        assertEquals(before, identity("7:0"));
        assertEquals("", identity("0:42"));
    }

    @Test
    void shouldTieTheRootFileSystemToTheFirstProcess() throws IOException {
        write("proc/1/stat", "1 (a) b) S" + " 0".repeat(18) + " 777 0");
        assertEquals("dev=0:40,root=30,init=777", identity("0:40"));
    }

    @Test
    void shouldBeEmptyOnlyWithoutProof() throws IOException {
        assertEquals("dev=0:42,tmpfs", identity("0:42"));
        assertEquals("", identity("0:41"));
        write("proc/sys/kernel/osrelease", "4.9.0");
        assertEquals("", identity("7:0"));
        assertEquals("", new MountIdentity(root.resolve("absent")).of(root));
    }
}
