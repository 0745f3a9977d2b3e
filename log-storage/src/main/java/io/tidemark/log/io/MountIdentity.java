package io.tidemark.log.io;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies a Linux file system from mount to unmount, which is the lifetime of its page cache. Device numbers and
 * mount ids are not enough: the kernel reuses both, and mount ids also differ between containers that share a volume.
 */
final class MountIdentity {
    private static final List<String> SYSFS_DRIVERS = List.of("ext4", "xfs", "f2fs");
    private static final Pattern RELEASE = Pattern.compile("(\\d+)\\.(\\d+)");
    /** Index of starttime among the fields after the command name in /proc/PID/stat. */
    private static final int START_TIME_FIELD = 19;

    private final Path root;

    /** Reads {@code proc} and {@code sys} below the given root. */
    MountIdentity(Path root) {
        this.root = root;
    }

    /** The identity of the directory's file system, or an empty string if a remount could go unnoticed. */
    String of(Path directory) {
        try {
            final long device = (Long) Files.getAttribute(directory, "unix:dev");
            // The layout of dev_t, see makedev(3).
            return ofDevice(((device >>> 8) & 0xfff) + ":" + ((device & 0xff) | ((device >>> 12) & 0xfff00)));
        } catch (final IOException | UnsupportedOperationException | IllegalArgumentException e) {
            return "";
        }
    }

    /** As {@link #of}, for a device given as {@code major:minor}. */
    String ofDevice(String device) throws IOException {
        final String prefix = "dev=" + device + ",";
        final Optional<Path> entry = sysfsEntry(device);
        if (entry.isPresent() && hasUniqueSysfsInodes()) {
            return prefix + "sysfs=" + Files.getAttribute(entry.get(), "unix:ino");
        }
        if (mounts("self", device).stream()
                .anyMatch(mount -> mount.get(mount.indexOf("-") + 1).equals("tmpfs"))) {
            // An unmount also destroys the file that stores this identity.
            return prefix + "tmpfs";
        }
        for (final List<String> mount : mounts("1", device)) {
            if (mount.get(4).equals("/")) {
                // The root of a running process stays mounted.
                final String stat = read("proc/1/stat");
                final String[] fields =
                        stat.substring(stat.lastIndexOf(')') + 1).strip().split(" ", -1);
                return fields.length > START_TIME_FIELD
                        ? prefix + "root=" + mount.get(0) + ",init=" + fields[START_TIME_FIELD]
                        : "";
            }
        }
        return "";
    }

    /** The directory that the driver creates when it mounts the device and removes at the last unmount. */
    private Optional<Path> sysfsEntry(String device) throws IOException {
        final Path link = root.resolve("sys/dev/block").resolve(device);
        if (!Files.isSymbolicLink(link)) {
            return Optional.empty();
        }
        final Path name = Files.readSymbolicLink(link).getFileName();
        return SYSFS_DRIVERS.stream()
                .map(driver -> root.resolve("sys/fs").resolve(driver).resolve(name))
                .filter(Files::isDirectory)
                .findFirst();
    }

    /** Before Linux 4.14, sysfs reused the lowest free inode number. */
    private boolean hasUniqueSysfsInodes() throws IOException {
        final Matcher release = RELEASE.matcher(read("proc/sys/kernel/osrelease"));
        if (!release.lookingAt()) {
            return false;
        }
        final int major = Integer.parseInt(release.group(1));
        return major > 4 || (major == 4 && Integer.parseInt(release.group(2)) >= 14);
    }

    private List<List<String>> mounts(String process, String device) throws IOException {
        return read("proc/" + process + "/mountinfo")
                .lines()
                .map(line -> List.of(line.split(" ", -1)))
                .filter(fields -> fields.size() > 4 && fields.get(2).equals(device))
                .toList();
    }

    private String read(String file) throws IOException {
        return Files.readString(root.resolve(file), StandardCharsets.ISO_8859_1);
    }
}
