package io.tidemark.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a broker stores about live moves into and out of embedded ensembles: which members it must run, where their
 * files are, and which store it uses. A marker cannot tell it that, because a stopped ensemble cannot be read. There is
 * no file before the first such move. Not thread-safe.
 */
final class MoveMembersFile {
    private static final Logger LOG = LoggerFactory.getLogger(MoveMembersFile.class);
    private static final String NAME = "tidemark.moves";
    private static final String VERSION = "version=1";
    private static final String OTHER_MEMBERS = "moves";

    /** The subdirectory that a member creates for its files. */
    private static final String MEMBER = "zookeeper";

    private static final int BYTES_MAX = 1 << 20;
    private static final int USED_MAX = 16;

    private final FileSystem files;
    private final Path root;

    /** The store that the broker used last; empty before the first move. */
    private String current = "";

    /** The ensemble whose member has the usual directory. */
    private String owner = "";

    private final Set<String> members = new LinkedHashSet<>();

    /** The ensembles that the cluster has used, which may not run any more. */
    private final Set<String> used = new LinkedHashSet<>();

    /**
     * Reads the file in a broker's {@link LocalMetadata#DIRECTORY}, if there is one.
     *
     * @param files has locked the data directory, so that root's new files get its owner
     */
    MoveMembersFile(FileSystem files, Path root) throws IOException {
        this.files = files;
        this.root = root;
        if (!files.exists(path())) {
            return;
        }
        List<String> lines = new String(SystemSeam.readFile(path(), BYTES_MAX), UTF_8)
                .lines()
                .toList();
        if (lines.isEmpty() || !lines.get(0).equals(VERSION)) {
            throw new IOException("the file is corrupt or of a later release: file=" + path());
        }
        for (String line : lines.subList(1, lines.size())) {
            String uri = line.substring(line.indexOf('=') + 1);
            switch (line.substring(0, line.length() - uri.length())) {
                case "current=" -> current = uri;
                case "owner=" -> owner = uri;
                case "member=" -> members.add(uri);
                case "used=" -> used.add(uri);
                default -> throw new IOException("the file is corrupt: file=" + path());
            }
        }
    }

    Path path() {
        return root.resolve(NAME);
    }

    boolean exists() {
        return !current.isEmpty();
    }

    String current() {
        return current;
    }

    List<String> members() {
        return List.copyOf(members);
    }

    /** Returns whether the usual directory has a member's files. */
    boolean hasMember() {
        return files.exists(root.resolve(MEMBER));
    }

    boolean hasUsed(String ensemble) {
        return used.contains(ensemble);
    }

    /** Returns the directory for that member's configuration. */
    Path directory(String ensemble) {
        return owner.isEmpty() || ensemble.equals(owner) ? root : aside(ensemble);
    }

    boolean hasFilesAside(String ensemble) {
        return files.exists(aside(ensemble).resolve(MEMBER));
    }

    void deleteAside(String ensemble) throws IOException {
        delete(aside(ensemble));
    }

    private Path aside(String ensemble) {
        return root.resolve(OTHER_MEMBERS)
                .resolve(UUID.nameUUIDFromBytes(ensemble.getBytes(UTF_8)).toString());
    }

    /** Records the state before a move. {@code hasMember} tells whether the broker runs a member of the source. */
    void beginMove(String source, boolean isEnsemble, boolean hasMember) throws IOException {
        if (!exists() && hasMember) {
            owner = source;
            members.add(source);
        }
        current = source;
        if (isEnsemble) {
            used.add(source);
        }
        save();
    }

    /** Records that the broker uses a store, so that all its other members are former ones. */
    void use(String store) throws IOException {
        String before = current;
        current = store;
        used.addAll(members);
        try {
            save();
        } catch (IOException failed) {
            current = before;
            throw failed;
        }
    }

    void add(String ensemble) throws IOException {
        members.add(ensemble);
        save();
    }

    void remove(String ensemble) throws IOException {
        members.remove(ensemble);
        save();
    }

    /**
     * Gives the usual directory to the configured ensemble. A URI that no move has named is the last ensemble's,
     * written differently, as after a change of its members. No member may be running.
     */
    void adopt(String configured) throws IOException {
        if (!members.contains(configured) && !configured.equals(owner) && !hasFilesAside(configured)) {
            if (members.contains(current)) {
                claim(current);
            }
            members.remove(owner);
            current = current.equals(owner) ? configured : current;
            owner = configured;
        }
        claim(configured);
        add(configured);
    }

    /**
     * Gives the usual directory to an ensemble. No member may be running. A crash at any step is repaired by a
     * repetition.
     */
    void claim(String ensemble) throws IOException {
        if (!ensemble.equals(owner)) {
            if (!owner.isEmpty()) {
                move(root, aside(owner));
            }
            owner = ensemble;
            save();
        }
        if (!files.exists(root.resolve(MEMBER))) {
            move(aside(ensemble), root);
        }
    }

    private void move(Path from, Path to) throws IOException {
        if (files.exists(from.resolve(MEMBER))) {
            files.createDirectories(to);
            files.syncDirectory(root);
            files.syncDirectory(root.resolve(OTHER_MEMBERS));
            files.rename(from.resolve(MEMBER), to.resolve(MEMBER));
            files.syncDirectory(to);
            files.syncDirectory(from);
        }
    }

    /** Deletes the files of the members that earlier moves have stopped, except those of the next target. */
    void deleteStopped(String target) throws IOException {
        Path others = root.resolve(OTHER_MEMBERS);
        if (!files.exists(others)) {
            return;
        }
        List<Path> needed = new ArrayList<>(List.of(aside(target), aside(current)));
        members.forEach(ensemble -> needed.add(aside(ensemble)));
        for (Path directory : files.list(others)) {
            if (!needed.contains(directory)) {
                LOG.info("deleting the files of an ensemble that an earlier move has left: directory={}", directory);
                delete(directory);
            }
        }
    }

    private void delete(Path path) throws IOException {
        if (files.isDirectory(path) && !files.isSymbolicLink(path)) {
            for (Path child : files.list(path)) {
                delete(child);
            }
        }
        files.delete(path);
    }

    private void save() throws IOException {
        StringBuilder text = new StringBuilder(VERSION + "\ncurrent=" + current + "\nowner=" + owner + "\n");
        members.forEach(uri -> text.append("member=").append(uri).append('\n'));
        used.stream()
                .skip(Math.max(0, used.size() - USED_MAX))
                .forEach(uri -> text.append("used=").append(uri).append('\n'));
        files.createDirectories(root);
        files.syncDirectory(root.resolve(".."));
        Path temporary = root.resolve(NAME + ".tmp");
        try (FileHandle file = files.open(temporary, FileSystem.OpenMode.CREATE)) {
            file.truncate(0);
            file.write(ByteBuffer.wrap(text.toString().getBytes(UTF_8)), 0);
            file.force();
        }
        files.rename(temporary, path());
        files.syncDirectory(root);
    }
}
