package io.tidemark.sim;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerStartException;
import io.tidemark.broker.OnCoordinationLoss;
import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.log.Log;
import io.tidemark.log.LogStore;
import io.tidemark.log.StorageException;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.LaneAgent;
import io.tidemark.pipeline.LaneIdle;
import io.tidemark.pipeline.LaneView;
import io.tidemark.transport.TransportException;
import io.tidemark.transport.TransportFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/** One broker over all its lives: its machine, its disk, and the process that runs now, if one does. */
final class SimBroker {
    private static final long MAINTENANCE_PARK_NS = 20_000_000L;
    /** What a power failure may leave at worst. */
    static final int THE_WORST = -1;

    private static final int PORT = 7000;
    private static final Duration SCRUB_INTERVAL = Duration.ofSeconds(10);
    private static final int PART_BYTES_MAX = 3000;
    /** The file that says to which topic a log belongs. */
    private static final String OWNER = "partition.metadata";
    /** Files that say nothing that the logs do not. */
    private static final Pattern DERIVED = Pattern.compile(
            ".*\\.(index|timeindex|snapshot)|leader-epoch-checkpoint|re(plication|covery-point)-offset-checkpoint");

    /** What the oracle hears. */
    interface Listener {
        /** A lane was stepped. */
        void onLane(SimBroker broker);

        /** A process has ended in good order: everything that it had is forced. */
        void onStopped(SimBroker broker);

        /** An agent threw: the broker cannot go on until it is started again. */
        void onGaveUp(SimBroker broker, String what, Throwable thrown);
    }

    final int id;
    final SimMachine machine;
    private final SimCluster cluster;
    private final Path home;
    private final MemoryFileSystem files;
    private final Listener listener;
    private FaultyFileSystem disk;
    private Path directory;
    private int powerCycles;
    private int lives;
    private int port = PORT;
    private boolean isDirectoryNew;
    /** Disks that were replaced by empty ones, each with a storage id of its own. */
    private int emptyDisks;

    private final Map<Path, Integer> copies = new HashMap<>();
    private @Nullable BrokerProcess life;

    SimBroker(SimCluster cluster, int id, Listener listener) {
        this.cluster = cluster;
        this.id = id;
        this.home = Path.of("/").toAbsolutePath().resolve("b" + id);
        this.listener = listener;
        this.machine = new SimMachine("b" + id, cluster.world().knobs().clockRate(id));
        this.directory = home.resolve("power-0");
        this.files = new MemoryFileSystem(cluster.world().knobs().segmentBytes());
        this.disk = newDisk("boot-0");
        cluster.network().add(machine);
    }

    /** The machine's files behind a faulty file system that knows nothing of what was. */
    private FaultyFileSystem newDisk(String bootId) {
        FaultyFileSystem next = new FaultyFileSystem(files);
        next.reboot(bootId);
        if (cluster.world().knobs().inParts()) {
            next.transferParts(PART_BYTES_MAX);
        }
        return next;
    }

    /** One process. */
    final class BrokerProcess extends SimProcess {
        final SimCoordination coordination;
        final BrokerAgents broker;
        private final List<SimAgent> laneAgents = new ArrayList<>();
        private @Nullable SimAgent conductorAgent;
        private @Nullable SimAgent maintenanceAgent;
        private final List<SimAgent> syncAgents = new ArrayList<>();
        private final int failuresBefore = disk.failures();
        private int failuresSeen = failuresBefore;
        private boolean isClosing;

        private BrokerProcess(BrokerConfig config, LocalStore store) {
            super(cluster.world(), SimBroker.this.machine, "b" + id + "#" + ++lives);
            if (isOfLaterVersion) {
                cluster.oracle().sometimes().reached("broker of a later version");
            }
            coordination = new SimCoordination(this, store);
            NanoClock nanoClock = world.nanoClock(machine);
            EpochClock epochClock = world.epochClock(machine);
            SplittableRandom random = new SplittableRandom(world.random().nextLong());
            TransportFactory transports = cluster.network().factory(this);
            SimDisk files = new SimDisk(
                    disk,
                    new SplittableRandom(world.random().nextLong()),
                    world.knobs().ignoresCase(),
                    cluster.oracle().sometimes());
            BrokerAgents.Seams seams = new BrokerAgents.Seams(
                    nanoClock,
                    epochClock,
                    random,
                    transports,
                    (path, storeConfig) -> LogStore.open(path, storeConfig, files, epochClock, nanoClock),
                    world.knobs().sizes().limits(),
                    world.knobs().sizes().fetch());
            broker = new BrokerAgents(
                    config, BrokerAgents.openStore(config, seams), coordination, seams, new SilentObserver());
        }

        private void start() {
            SimAgent maintenance = add(broker.maintenance(), () -> parkCurrent(MAINTENANCE_PARK_NS));
            broker.maintenance().wakeUp(maintenance::wake);
            maintenanceAgent = maintenance;
            maintenance.start();
            for (int number = broker.lanes().size() - 1; number >= 0; number--) {
                startLane(broker.lanes().get(number));
            }
            broker.attachLanes();
            SimAgent conductor = add(broker.conductor(), broker.conductor()::park);
            conductorAgent = conductor;
            conductor.start();
        }

        private void startLane(LaneAgent agent) {
            if (world.knobs().fsynced()) {
                SimAgent sync = add(agent.sync(), () -> parkCurrent(MAINTENANCE_PARK_NS));
                agent.sync().wakeUp(sync::wake);
                syncAgents.add(sync);
                sync.start();
            }
            LaneIdle idle = new LaneIdle(agent);
            SimAgent lane = add(agent, () -> idle.idle(0));
            laneAgents.add(lane);
            lane.start();
        }

        Oracle oracle() {
            return cluster.oracle();
        }

        /** The files and folders of the disk's calls that failed since this was asked last. */
        List<Path> newFailures() {
            List<Path> failed = disk.failedFiles(failuresSeen);
            failuresSeen += failed.size();
            return failed;
        }

        /** The threads of all lanes stand still for a while; the others go on. */
        void stallLanes(long forNs) {
            laneAgents.forEach(lane -> lane.stall(forNs));
        }

        /** The threads that force the logs stand still for a while, as on a disk that does not answer. */
        void stallForces(long forNs) {
            syncAgents.forEach(sync -> sync.stall(forNs));
        }

        /** A lane ends, and nobody is told. */
        void endLane(int number) {
            laneAgents.stream()
                    .filter(lane -> lane.agent == broker.lanes().get(number))
                    .forEach(SimAgent::stop);
        }

        /** A stage of a lane throws at its next event. */
        void failLane(int number) {
            PartitionId nowhere = new PartitionId(new UUID(0, 0), 0);
            LaneAgent lane = broker.lanes().get(number);
            var unused = lane.proxy().release(nowhere, () -> {
                throw new IllegalStateException("injected");
            });
        }

        /** The conductor's thread stands still for a while; the others go on, and so does the session. */
        void stallConductor(long forNs) {
            if (conductorAgent != null) {
                conductorAgent.stall(forNs);
            }
        }

        private void parkCurrent(long timeoutNs) {
            SimAgent agent = current;
            if (agent != null) {
                agent.parked(timeoutNs);
            }
        }

        @Override
        boolean isDead() {
            // After a crash inside a call of the disk nothing of the same step gets out.
            return super.isDead() || disk.hasCrashed();
        }

        @Override
        void onStepped(SimAgent agent, int work) {
            world.trace().mix(world.scheduler().nowNs());
            world.trace().mix(id * 1000L + work);
            if (disk.hasCrashed()) {
                // The process died inside this step: what it did after the crash reached nobody.
                cluster.crashed(SimBroker.this);
                return;
            }
            if (laneAgents.contains(agent) || work > 0) {
                disk.spare(() -> listener.onLane(SimBroker.this));
            }
        }

        @Override
        void onThrown(SimAgent agent, Throwable thrown) {
            if (disk.hasCrashed()) {
                return;
            }
            if (laneAgents.contains(agent) || syncAgents.contains(agent)) {
                broker.conductor().laneFailed(thrown);
            } else if (agent == conductorAgent) {
                broker.conductor().fail("the conductor has failed: " + thrown, thrown);
            } else {
                broker.conductor().threadFailed("the maintenance thread has failed", thrown);
            }
            listener.onGaveUp(SimBroker.this, agent.agent.roleName() + " threw", thrown);
        }

        private void stopAgents() {
            broker.lanes().forEach(lane -> lane.proxy().stop());
            laneAgents.forEach(this::stop);
            syncAgents.forEach(this::stop);
            stop(conductorAgent);
            stop(maintenanceAgent);
        }

        private void stop(@Nullable SimAgent agent) {
            if (agent != null) {
                agent.stop();
            }
        }
    }

    boolean isRunning() {
        return life != null;
    }

    boolean isClosing() {
        BrokerProcess running = life;
        return running != null && running.isClosing;
    }

    @Nullable
    BrokerProcess life() {
        return life;
    }

    FaultyFileSystem disk() {
        return disk;
    }

    /** Somebody starts another broker on this one's disk; it has to refuse, and to change nothing (D-13). */
    void rejectAs(int otherId) {
        try {
            new BrokerProcess(config(otherId), cluster.store());
        } catch (BrokerStartException rejected) {
            cluster.world().trace().line("broker " + otherId + " refused: " + rejected.getMessage());
            return;
        }
        throw new SimViolation("D-13", "broker " + otherId + " has opened the folder of broker " + id);
    }

    private BrokerConfig config(int brokerId) {
        Knobs knobs = cluster.world().knobs();
        return BrokerConfig.builder()
                .brokerId(brokerId)
                .dataDirectory(directory)
                .coordination("local:")
                .host(machine.host)
                .port(port)
                .replicaLagMaxRecords(knobs.lagRecords() == 0 ? Long.MAX_VALUE : knobs.lagRecords())
                .lanes(1 + (id + lives) % knobs.lanes())
                .sessionTtl(knobs.sessionTtl())
                .replicaLagMax(knobs.replicaLagMax())
                .minIsr(knobs.minIsr())
                .onCoordinationLoss(knobs.continues() ? OnCoordinationLoss.CONTINUE_ACKS_ALL : OnCoordinationLoss.STOP)
                .segmentBytes(knobs.segmentBytes())
                .indexIntervalBytes(knobs.sizes().indexBytes())
                .batchBytesMax(knobs.batchBytes())
                .scrubInterval(SCRUB_INTERVAL)
                .controller(settings -> settings.withLeaderRebalanceInterval(knobs.rebalanceInterval()))
                .build();
    }

    /** Starts a process on this machine's disk. False if it refuses to start. */
    boolean start() {
        machine.powered = true;
        isDirectoryNew = false;
        try {
            BrokerProcess started = new BrokerProcess(config(id), cluster.store());
            life = started;
            started.start();
            cluster.hosts().onStarted(this);
            return true;
        } catch (BrokerStartException | StorageException | TransportException rejected) {
            cluster.oracle().failures().onRejected(this, "did not start", rejected);
            kill();
            diskAfterCrash();
            return false;
        }
    }

    /** The process ends at this moment; the page cache stays. */
    void kill() {
        BrokerProcess killed = life;
        if (killed == null) {
            return;
        }
        end(killed);
        cluster.network().processDied(killed);
    }

    private void end(BrokerProcess killed) {
        killed.die();
        cluster.hosts().onStopped(this);
        life = null;
        cluster.store().faults().partition(killed.coordination.inner());
        killed.broker.store().abandon();
    }

    /** Whether a call of its disk was made to fail in this life. */
    boolean hasDiskFailed() {
        BrokerProcess running = life;
        return running != null && disk.failures() > running.failuresBefore;
    }

    /** Makes a disk that crashed usable for the next process. */
    void diskAfterCrash() {
        disk.crashAt(Long.MAX_VALUE / 2);
    }

    /** Power fails: the process ends, and all that was not forced is lost. */
    void powerFail() {
        powerFail(THE_WORST);
    }

    /**
     * Power fails: the process ends, and of what was not forced some is lost.
     *
     * @param image chooses what, or {@link #THE_WORST} for everything
     */
    void powerFail(int image) {
        machine.powered = false;
        BrokerProcess killed = life;
        if (killed != null) {
            end(killed);
            cluster.network().processDied(killed);
        }
        Path next = home.resolve("power-" + ++powerCycles);
        try {
            if (image == THE_WORST) {
                disk.writeDurableImage(directory, next);
            } else {
                disk.writePowerFailureImage(directory, next, image);
            }
            disk = newDisk("boot-" + powerCycles);
            SimDisk.settle(disk, next);
        } catch (IOException failed) {
            throw new IllegalStateException("the image of the disk cannot be written: folder=" + next, failed);
        }
        directory = next;
    }

    /** Somebody replaces the disk by an empty one, of a machine that did not stop; the process must be dead. */
    void wipe() {
        if (life != null) {
            throw new IllegalStateException("a disk is replaced while its process runs: broker=" + id);
        }
        directory = home.resolve("power-" + ++powerCycles);
        isDirectoryNew = true;
        emptyDisks++;
        disk = newDisk("boot-" + powerCycles);
    }

    /** Whether no process has used its folder yet, or none since the disk was replaced. */
    boolean isDirectoryNew() {
        return isDirectoryNew;
    }

    /** From its next start on the broker listens elsewhere. */
    void changeAddress() {
        port++;
    }

    int port() {
        return port;
    }

    /** Where it listens, or will. */
    String address() {
        return machine.host + ":" + port;
    }

    /**
     * Damages files that the logs can replace: some are deleted, some emptied, in some a bit changes. The process must
     * be dead. Gives how many.
     */
    int damageFiles(SplittableRandom random) {
        int[] count = new int[1];
        disk.spare(() -> {
            try {
                for (Path entry : disk.list(directory)) {
                    for (Path file : disk.isDirectory(entry) ? disk.list(entry) : List.of(entry)) {
                        String name = String.valueOf(file.getFileName());
                        if (DERIVED.matcher(name).matches() && random.nextInt(4) == 0) {
                            corruption(file, name.endsWith("offset-checkpoint") ? 0 : random.nextInt(3), random);
                            count[0]++;
                        }
                    }
                }
            } catch (IOException failed) {
                throw new IllegalStateException("files cannot be damaged: folder=" + directory, failed);
            }
        });
        return count[0];
    }

    private void corruption(Path path, int how, SplittableRandom random) throws IOException {
        if (how == 0) {
            disk.delete(path);
            return;
        }
        try (FileHandle file = disk.open(path, FileSystem.OpenMode.WRITE)) {
            if (how == 1 || file.size() == 0) {
                file.truncate(0);
            } else {
                ByteBuffer one = ByteBuffer.allocate(1);
                long at = random.nextLong(file.size());
                file.read(one, at);
                one.put(0, (byte) (one.get(0) ^ 1 << random.nextInt(Byte.SIZE)));
                file.write(one.rewind(), at);
            }
        }
    }

    /** Copies what is durable of the folder; gives where to. */
    Path backUp() {
        Path copy = home.resolve("backup-" + ++powerCycles);
        try {
            disk.writeDurableImage(directory, copy);
        } catch (IOException failed) {
            throw new IllegalStateException("the folder cannot be copied: folder=" + directory, failed);
        }
        copies.put(copy, emptyDisks);
        return copy;
    }

    /** Somebody brings an older copy of the folder back while the machine runs on; the process must be dead. */
    void restore(Path copy) {
        if (life != null) {
            throw new IllegalStateException("a folder is replaced while its process runs: broker=" + id);
        }
        disk = newDisk(disk.bootId());
        try {
            SimDisk.settle(disk, copy);
        } catch (IOException failed) {
            throw new IllegalStateException("the copy cannot be used: folder=" + copy, failed);
        }
        // A copy from before the disk was replaced has another storage id than the one that is registered.
        isDirectoryNew |= copies.getOrDefault(copy, emptyDisks) != emptyDisks;
        directory = copy;
    }

    /** Begins to leave in good order. */
    void beginClose(Runnable then) {
        BrokerProcess closing = life;
        if (closing == null || closing.isClosing) {
            return;
        }
        closing.isClosing = true;
        cluster.hosts().onStopped(this);
        closing.broker.conductor().resign().whenComplete((done, failure) -> closing.run(0, () -> finishClose(closing)));
        cluster.world().scheduler().after(10_000_000_000L, () -> {
            if (life == closing) {
                finishClose(closing);
            }
        });
        afterClose = then;
    }

    private Runnable afterClose = () -> {};

    private void finishClose(BrokerProcess closing) {
        if (life != closing) {
            return;
        }
        closing.stopAgents();
        try {
            closing.broker.maintenance().checkpoint();
            closing.broker.store().close();
            listener.onStopped(this);
        } catch (StorageException | IllegalStateException failed) {
            cluster.oracle().failures().onRejected(this, "did not close cleanly", failed);
            closing.broker.store().abandon();
            diskAfterCrash();
        }
        closing.coordination.close();
        closing.die();
        life = null;
        cluster.network().processDied(closing);
        afterClose.run();
    }

    /** The replicas of the process that runs. */
    List<LaneView.ReplicaView> replicas() {
        BrokerProcess running = life;
        return running == null
                ? List.of()
                : running.broker.lanes().stream()
                        .flatMap(lane -> LaneView.of(lane).stream())
                        .toList();
    }

    /** The replicas of one topic of the process that runs. */
    List<LaneView.ReplicaView> replicas(@Nullable UUID topicId) {
        BrokerProcess running = life;
        List<LaneView.ReplicaView> some = new ArrayList<>();
        if (running != null && topicId != null) {
            for (LaneAgent lane : running.broker.lanes()) {
                LaneView.addTo(some, lane, topicId);
            }
        }
        return some;
    }

    /** Up to where the disk says that each log is durable, by the log's name. Whoever asks meets no fault. */
    Map<String, Long> recoveryPoints() {
        Map<String, Long> points = new TreeMap<>();
        // Version and count, a line for each log, and a checksum.
        textOf(directory.resolve("tidemark.recovery-points"))
                .lines()
                .map(line -> line.split(" ", -1))
                .filter(words -> words.length == 3)
                .forEach(words -> points.put(words[0] + "-" + words[1], Long.parseLong(words[2])));
        return points;
    }

    /** How many mappings of its disk the dead processes have left. */
    int mappingsLeft() {
        return files.mappings();
    }

    /** One bit of a stored batch of the loaded topic changes, as by a bad disk; mappings show it too. */
    void damageBatch(int partition, long offset) {
        StoredBatches.corruption(files, logDirectory(partition), offset);
    }

    /** Somebody deletes the folder of a log of the loaded topic; the process must be dead. */
    void deleteLog(int partition) {
        Path log = logDirectory(partition);
        disk.spare(() -> {
            try {
                for (Path file : disk.list(log)) {
                    disk.delete(file);
                }
                disk.delete(log);
            } catch (IOException failed) {
                throw new IllegalStateException("a log cannot be deleted: folder=" + log, failed);
            }
        });
    }

    /** The first offset of a closed segment of the loaded topic, -1 if there is none. */
    long closedOffset(int partition, int number) {
        List<Long> bases = StoredBatches.bases(files, logDirectory(partition));
        return bases.size() < 2 ? -1 : bases.get(number % (bases.size() - 1));
    }

    /** What its disk holds now, forced or not, for those who look on. */
    FileSystem files() {
        return files;
    }

    /** What a power failure would leave at worst of a range of a log of the loaded topic. */
    List<SeenBatch> durable(int partition, long from, long to) {
        Path image = home.resolve("image");
        try {
            disk.writeDurableImage(logDirectory(partition), image);
            List<SeenBatch> found = new StoredLog(this, partition, image).find(from, to);
            for (Path file : files.list(image)) {
                files.delete(file);
            }
            return found;
        } catch (IOException failed) {
            throw new IllegalStateException("what is durable cannot be read: folder=" + image, failed);
        }
    }

    /** Where a log of the loaded topic stands, if there is one. */
    Path logDirectory(int partition) {
        return directory.resolve(SimClient.TOPIC + "-" + partition);
    }

    /** What a log's folder says of the topic that it belongs to. */
    String ownerOf(String log) {
        // The end of a last line may be missing where a write failed.
        return textOf(directory.resolve(log).resolve(OWNER)).strip();
    }

    private String textOf(Path file) {
        if (!files.exists(file)) {
            return "";
        }
        try (FileHandle open = files.open(file, FileSystem.OpenMode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) open.size());
            open.read(bytes, 0);
            return new String(bytes.array(), StandardCharsets.UTF_8);
        } catch (IOException failed) {
            throw new IllegalStateException("a file cannot be read: file=" + file, failed);
        }
    }

    /** The logs that its disk has; a folder that does not say whose it is was not made to its end. */
    List<String> logs() {
        if (!files.exists(directory)) {
            return List.of();
        }
        try {
            return files.list(directory).stream()
                    .filter(path -> files.exists(path.resolve(OWNER)))
                    .map(path -> path.getFileName().toString())
                    .toList();
        } catch (IOException failed) {
            throw new IllegalStateException("the folder cannot be listed: folder=" + directory, failed);
        }
    }

    /** Whether a log needs a file or folder of the disk: its own, the data folder, or what all logs share there. */
    boolean isNeededBy(Log log, Path file) {
        Path inside = directory.relativize(file);
        return inside.getName(0).toString().equalsIgnoreCase(log.partition().toString())
                || (inside.getNameCount() == 1 && (file.equals(directory) || !files.isDirectory(file)));
    }

    /** How many logs of a topic its disk has, also of an earlier topic of the name and half deleted ones. */
    long logsOf(String topic) {
        return logs().stream().filter(name -> name.startsWith(topic + "-")).count();
    }

    /** Whether the broker gave up for good: its lane failed, or its conductor did. */
    boolean hasGivenUp() {
        BrokerProcess running = life;
        return running != null
                && (running.broker.lanes().stream().anyMatch(lane -> LaneView.fenceCause(lane) != null)
                        || running.broker.conductor().isFailed());
    }
}
