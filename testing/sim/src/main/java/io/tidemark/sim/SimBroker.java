package io.tidemark.sim;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerStartException;
import io.tidemark.broker.OnCoordinationLoss;
import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.log.Log;
import io.tidemark.log.LogStore;
import io.tidemark.log.StorageException;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.log.store.StoreSalvage;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.LaneAgent;
import io.tidemark.pipeline.LaneIdle;
import io.tidemark.pipeline.LaneView;
import io.tidemark.security.internal.BrokerSecurity;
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
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/** A simulated broker across restarts: its machine, its disk and its current process, if any. */
final class SimBroker {
    private static final long MAINTENANCE_PARK_NS = 20_000_000L;
    /** The power failure image that loses all unflushed data. */
    static final int LOSE_ALL_UNFLUSHED = -1;

    private static final int PORT = 7000;
    private static final Duration SCRUB_INTERVAL = Duration.ofSeconds(10);
    /** Short enough for a majority to elect a leader between two faults. */
    private static final Duration MAJORITY_WAIT = Duration.ofMillis(300);

    private static final int PART_BYTES_MAX = 3000;
    private static final String OWNER = "partition.metadata";

    /** Receives the broker's events. */
    interface Listener {
        /** Called after each lane step. */
        void onLane(SimBroker broker);

        /** Called after a clean shutdown, which flushes everything. */
        void onStopped(SimBroker broker);

        /** Called when an agent throws. The broker then needs a restart. */
        void onFailed(SimBroker broker, String what, Throwable thrown);
    }

    final int id;

    /** Applies from the next start. */
    String rack = "";

    /** Those of the last process. A change applies from the next start. */
    BrokerLimits limits = BrokerLimits.USUAL;

    boolean hasRunOutOfSpace;
    final SimMachine machine;
    private final SimCluster cluster;
    private final Path home;
    private final MemoryFileSystem files;
    private final Listener listener;
    private FaultyFileSystem disk;
    private Path directory;
    private int powerCycles;
    private int starts;
    private int port = PORT;
    private boolean isDirectoryNew;
    /** The number of disk replacements. Each disk has its own storage id. */
    private int emptyDisks;

    private int restores;

    private final Map<Path, Integer> copies = new HashMap<>();
    private @Nullable BrokerProcess process;

    SimBroker(SimCluster cluster, int id, Listener listener) {
        this.cluster = cluster;
        this.id = id;
        this.home = Path.of("/").toAbsolutePath().resolve("b" + id);
        this.listener = listener;
        this.machine = new SimMachine("b" + id, cluster.world().parameters().clockRate(id));
        this.directory = home.resolve("power-0");
        this.files = new MemoryFileSystem(cluster.world().parameters().segmentBytes());
        this.disk = newDisk("boot-0");
        cluster.network().add(machine);
    }

    private FaultyFileSystem newDisk(String bootId) {
        FaultyFileSystem next = new FaultyFileSystem(files);
        if (cluster.world().parameters().windows()) {
            next.enforceWindowsRules();
        }
        next.reboot(bootId);
        if (cluster.world().parameters().hasShortIo()) {
            next.transferParts(PART_BYTES_MAX);
        }
        return next;
    }

    /** One run of the broker's process. */
    final class BrokerProcess extends SimProcess {
        final SimLinks links = new SimLinks(this, cluster.stores());
        /** The client of the configured store. */
        final SimCoordination coordination;

        final BrokerAgents broker;
        final SilentObserver observer = new SilentObserver();
        final SimFlushes flushes = new SimFlushes(this, () -> parkCurrent(MAINTENANCE_PARK_NS));
        private final List<SimAgent> laneAgents = new ArrayList<>();
        private @Nullable SimAgent conductorAgent;
        private @Nullable SimAgent maintenanceAgent;
        private final int failuresBefore = disk.failures();
        private int failuresSeen = failuresBefore;
        private boolean isClosing;

        private BrokerProcess(BrokerConfig config) {
            super(cluster.world(), SimBroker.this.machine, "b" + id + "#" + ++starts);
            if (isOfLaterVersion) {
                cluster.oracle().sometimes().reached("broker of a later version");
            }
            coordination = links.connect(cluster.stores().get(0));
            NanoClock nanoClock = world.nanoClock(machine);
            EpochClock epochClock = world.epochClock(machine);
            SplittableRandom random = new SplittableRandom(world.random().nextLong());
            TransportFactory transports = cluster.network().factory(this);
            FileSystem files = cluster.diskWrapper.apply(new SimDisk(
                    disk,
                    new SplittableRandom(world.random().nextLong()),
                    world.parameters().ignoresCase(),
                    cluster.oracle().sometimes(),
                    restores));
            BrokerAgents.Dependencies dependencies = new BrokerAgents.Dependencies(
                    nanoClock,
                    epochClock,
                    random,
                    transports,
                    (path, storeConfig) -> LogStore.open(path, storeConfig, files, epochClock, nanoClock),
                    this::diskProgress,
                    world.parameters().sizes().limits(),
                    world.parameters().sizes().fetch(),
                    BrokerSecurity.none(),
                    links);
            broker = new BrokerAgents(
                    config, BrokerAgents.openStore(config, dependencies), coordination, dependencies, observer);
        }

        private void start() {
            SimAgent maintenance = add(broker.maintenance(), () -> parkCurrent(MAINTENANCE_PARK_NS));
            broker.maintenance().wakeUp(maintenance::wake);
            maintenanceAgent = maintenance;
            maintenance.start();
            flushes.attach(broker.store());
            SimLoader.startIfCold(this, disk);
            for (int number = broker.lanes().size() - 1; number >= 0; number--) {
                startLane(broker.lanes().get(number));
            }
            broker.attachLanes();
            SimAgent conductor = add(broker.conductor(), broker.conductor()::park);
            conductorAgent = conductor;
            conductor.start();
        }

        private void startLane(LaneAgent agent) {
            flushes.attach(agent.sync());
            LaneIdle idle = new LaneIdle(agent);
            SimAgent lane = add(agent, () -> idle.idle(0));
            laneAgents.add(lane);
            lane.start();
        }

        Oracle oracle() {
            return cluster.oracle();
        }

        /** Returns the paths of the disk calls that failed since the last call. */
        List<Path> newFailures() {
            List<Path> failed = disk.failedFiles(failuresSeen);
            failuresSeen += failed.size();
            return failed;
        }

        void stallLanes(long forNs) {
            laneAgents.forEach(lane -> lane.stall(forNs));
        }

        /** Ends a lane without notifying the conductor. */
        void endLane(int number) {
            laneAgents.stream()
                    .filter(lane -> lane.agent == broker.lanes().get(number))
                    .forEach(SimAgent::stop);
        }

        /** Makes a stage of the lane throw on its next event. */
        void failLane(int number) {
            PartitionId nowhere = new PartitionId(new UUID(0, 0), 0);
            LaneAgent lane = broker.lanes().get(number);
            var unused = lane.proxy().release(nowhere, () -> {
                throw new IllegalStateException("injected");
            });
        }

        /** The other agents keep running, and the session stays alive. */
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
        long fsyncs() {
            return disk.calls(FaultyFileSystem.Call.FORCE) + disk.calls(FaultyFileSystem.Call.SYNC_DIRECTORY);
        }

        @Override
        boolean isDead() {
            // After a crash in a disk call, the rest of the step has no external effect.
            return super.isDead() || disk.hasCrashed();
        }

        @Override
        void onStepped(SimAgent agent, int work) {
            world.trace().mix(world.scheduler().nowNs());
            world.trace().mix(id * 1000L + work);
            if (disk.hasCrashed()) {
                // The process died during this step.
                cluster.crashed(SimBroker.this);
                return;
            }
            if (laneAgents.contains(agent) || work > 0) {
                disk.withoutFaults(() -> listener.onLane(SimBroker.this));
            }
        }

        @Override
        void onThrown(SimAgent agent, Throwable thrown) {
            if (disk.hasCrashed()) {
                return;
            }
            if (laneAgents.contains(agent) || flushes.contains(agent)) {
                broker.conductor().laneFailed(thrown);
            } else if (agent == conductorAgent) {
                broker.conductor().fail("the conductor has failed: " + thrown, thrown);
            } else {
                broker.conductor().threadFailed("the maintenance thread has failed", thrown);
            }
            listener.onFailed(SimBroker.this, agent.agent.roleName() + " threw", thrown);
        }

        private void stopAgents() {
            broker.lanes().forEach(lane -> lane.proxy().stop());
            laneAgents.forEach(this::stop);
            flushes.stop();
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
        return process != null;
    }

    boolean isClosing() {
        return process != null && process.isClosing;
    }

    @Nullable
    BrokerProcess process() {
        return process;
    }

    Oracle oracle() {
        return cluster.oracle();
    }

    FaultyFileSystem disk() {
        return disk;
    }

    /** Starts another broker id on this disk, which must fail without changing anything (D-13). */
    void rejectAs(int otherId) {
        try {
            new BrokerProcess(config(otherId));
        } catch (BrokerStartException rejected) {
            cluster.world().trace().line("broker " + otherId + " rejected: " + rejected.getMessage());
            return;
        }
        throw new SimViolation("D-13", "broker " + otherId + " has opened the directory of broker " + id);
    }

    private BrokerConfig config(int brokerId) {
        Parameters parameters = cluster.world().parameters();
        BrokerConfig.Builder builder = BrokerConfig.builder();
        if (cluster.expiresIds) {
            builder.transactionalIdExpiration(Duration.ofSeconds(2));
        }
        if (cluster.evictsIds) {
            builder.transactionalIdMemoryBytes(4096);
        }
        return builder.brokerId(brokerId)
                .dataDirectory(directory)
                .coordination(cluster.stores().get(0).uri)
                .host(machine.host)
                .port(port)
                .rack(rack)
                .dataBytesMax(limits.sizeBytes())
                .retentionAge(Duration.ofMillis(limits.retentionMs()))
                .retentionBytes(limits.retentionBytes())
                .replicaLagMaxRecords(parameters.lagRecords() == 0 ? Long.MAX_VALUE : parameters.lagRecords())
                .lanes(1 + (id + starts) % parameters.lanes())
                .sessionTtl(parameters.sessionTtl())
                .brokerSilenceMax(parameters.silenceMax(id))
                .replicaLagMax(parameters.replicaLagMax())
                .replicationThrottleBytes(parameters.throttleBytes())
                .minIsr(parameters.minIsr())
                .onCoordinationLoss(parameters.continues() ? OnCoordinationLoss.CONTINUE_SAFE : OnCoordinationLoss.STOP)
                .segmentBytes(parameters.segmentBytes())
                .indexIntervalBytes(parameters.sizes().indexBytes())
                .batchBytesMax(parameters.batchBytes())
                .scrubInterval(SCRUB_INTERVAL)
                .flushBytes(SimFlushes.flushBytes(parameters))
                .controller(settings -> settings.withLeaderRebalanceInterval(parameters.rebalanceInterval())
                        .withLeaderElectionWaitTime(
                                cluster.hasMajorityRule ? MAJORITY_WAIT : settings.leaderElectionWaitTime()))
                .build();
    }

    /** Returns false if the broker fails to start. */
    boolean start() {
        machine.powered = true;
        isDirectoryNew = false;
        limits = cluster.nextLimits.apply(limits);
        try {
            BrokerProcess started = new BrokerProcess(config(id));
            process = started;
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

    /** Kills the process. The page cache survives. */
    void kill() {
        BrokerProcess killed = process;
        if (killed == null) {
            return;
        }
        end(killed);
        cluster.network().processDied(killed);
    }

    private void end(BrokerProcess killed) {
        killed.die();
        cluster.hosts().onStopped(this);
        process = null;
        killed.links.cut(cluster.stores(), false);
        killed.broker.store().abandon();
    }

    /** Covers the current process only. */
    boolean hasDiskFailed() {
        return process != null && disk.failures() > process.failuresBefore;
    }

    /** Makes a crashed disk usable by the next process. */
    void diskAfterCrash() {
        disk.crashAt(Long.MAX_VALUE / 2);
    }

    void powerFail() {
        powerFail(LOSE_ALL_UNFLUSHED);
    }

    /** The image is the seed that selects which unflushed data survives, or {@link #LOSE_ALL_UNFLUSHED}. */
    void powerFail(int image) {
        machine.powered = false;
        BrokerProcess killed = process;
        if (killed != null) {
            end(killed);
            cluster.network().processDied(killed);
        }
        Path next = home.resolve("power-" + ++powerCycles);
        try {
            if (image == LOSE_ALL_UNFLUSHED) {
                disk.writeDurableImage(directory, next);
            } else {
                disk.writePowerFailureImage(directory, next, image);
            }
            disk = newDisk("boot-" + powerCycles);
            SimDisk.settle(disk, next);
        } catch (IOException failed) {
            throw new IllegalStateException("the image of the disk cannot be written: directory=" + next, failed);
        }
        directory = next;
    }

    /** Makes everything that was written so far durable, as the kernel does from time to time. */
    void writeBack() {
        writeBack("");
    }

    /** Does that for one log's directory. */
    void writeBack(String log) {
        try {
            SimDisk.settle(disk, directory.resolve(log));
        } catch (IOException failed) {
            throw new IllegalStateException("the disk cannot be flushed: directory=" + directory, failed);
        }
    }

    /** Replaces the disk with an empty one, without a reboot. The process must be dead. */
    void wipe() {
        if (process != null) {
            throw new IllegalStateException("a disk is replaced while its process runs: broker=" + id);
        }
        directory = home.resolve("power-" + ++powerCycles);
        isDirectoryNew = true;
        emptyDisks++;
        disk = newDisk("boot-" + powerCycles);
    }

    boolean isDirectoryNew() {
        return isDirectoryNew;
    }

    /** Takes effect at the next start. */
    void changeAddress() {
        port++;
    }

    int port() {
        return port;
    }

    String address() {
        return machine.host + ":" + port;
    }

    /** Deletes, empties or corrupts derived files, and returns their number. The process must be dead. */
    int corruptFiles(SplittableRandom random) {
        int[] count = new int[1];
        disk.withoutFaults(() -> count[0] = DerivedFiles.corrupt(disk, directory, random));
        return count[0];
    }

    /** Copies the durable contents of the data directory, and returns the copy. */
    Path backUp() {
        Path copy = home.resolve("backup-" + ++powerCycles);
        try {
            disk.writeDurableImage(directory, copy);
        } catch (IOException failed) {
            throw new IllegalStateException("the directory cannot be copied: directory=" + directory, failed);
        }
        copies.put(copy, emptyDisks);
        return copy;
    }

    /** Restores the files of a copy, without a reboot. The process must be dead. */
    void restore(Path copy) {
        restores++;
        restore(copy, disk.bootId());
    }

    /** Reverts the whole disk to a copy and reboots, which leaves no trace in the files. The process must be dead. */
    void revertDisk(Path copy) {
        restore(copy, "boot-" + ++powerCycles);
    }

    private void restore(Path copy, String bootId) {
        if (process != null) {
            throw new IllegalStateException("a directory is replaced while its process runs: broker=" + id);
        }
        disk = newDisk(bootId);
        try {
            SimDisk.settle(disk, copy);
        } catch (IOException failed) {
            throw new IllegalStateException("the copy cannot be used: directory=" + copy, failed);
        }
        // A copy of an earlier disk has a different storage id from the registered one.
        isDirectoryNew |= copies.getOrDefault(copy, emptyDisks) != emptyDisks;
        directory = copy;
    }

    void beginClose(Runnable then) {
        BrokerProcess closing = process;
        if (closing == null || closing.isClosing) {
            return;
        }
        closing.isClosing = true;
        cluster.hosts().onStopped(this);
        closing.broker.conductor().resign().whenComplete((done, failure) -> closing.run(0, () -> finishClose(closing)));
        cluster.world().scheduler().after(10_000_000_000L, () -> {
            if (process == closing) {
                finishClose(closing);
            }
        });
        afterClose = then;
    }

    private Runnable afterClose = () -> {};

    private void finishClose(BrokerProcess closing) {
        if (process != closing) {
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
        closing.links.closeAll();
        closing.die();
        process = null;
        cluster.network().processDied(closing);
        afterClose.run();
    }

    List<LaneView.ReplicaView> replicas() {
        BrokerProcess running = process;
        return running == null
                ? List.of()
                : running.broker.lanes().stream()
                        .flatMap(lane -> LaneView.of(lane).stream())
                        .toList();
    }

    List<LaneView.ReplicaView> replicas(@Nullable UUID topicId) {
        BrokerProcess running = process;
        List<LaneView.ReplicaView> some = new ArrayList<>();
        if (running != null && topicId != null) {
            for (LaneAgent lane : running.broker.lanes()) {
                LaneView.addTo(some, lane, topicId);
            }
        }
        return some;
    }

    /** Reads the checkpointed recovery points by log name, bypassing injected faults. */
    Map<String, Long> recoveryPoints() {
        Map<String, Long> points = new TreeMap<>();
        // The file has a version, a count, one line per log and a checksum.
        textOf(directory.resolve("tidemark.recovery-points"))
                .lines()
                .map(line -> line.split(" ", -1))
                .filter(words -> words.length == 3)
                .forEach(words -> points.put(words[0] + "-" + words[1], Long.parseLong(words[2])));
        return points;
    }

    /** Returns the number of mappings that dead processes have leaked. */
    int mappingsLeft() {
        return files.mappings();
    }

    /** Flips a bit in a stored batch of the topic under load. The change is visible through mappings. */
    void corruptBatch(int partition, long offset) {
        StoredBatches.corrupt(files, logDirectory(partition), offset);
    }

    /** Salvages a log of the topic under load, as the command does. The process must be dead. */
    void salvage(int partition) {
        StoreSalvage.run(
                new SimDisk(disk, cluster.world().random(), false, oracle().sometimes(), restores),
                logDirectory(partition),
                false,
                (checkedBytes, totalBytes) -> {});
    }

    /** The process must be dead. */
    void deleteLog(String name) {
        Path log = logDirectory(0).resolveSibling(name);
        disk.withoutFaults(() -> {
            try {
                for (Path file : disk.list(log)) {
                    disk.delete(file);
                }
                disk.delete(log);
            } catch (IOException failed) {
                throw new IllegalStateException("a log cannot be deleted: directory=" + log, failed);
            }
        });
    }

    /** Returns the base offset of a sealed segment, or -1. */
    long closedOffset(int partition, int number) {
        List<Long> bases = StoredBatches.bases(files, logDirectory(partition));
        return bases.size() < 2 ? -1 : bases.get(number % (bases.size() - 1));
    }

    /** Returns the current files, including unflushed data. */
    FileSystem files() {
        return files;
    }

    /** Returns the batches in a range that would survive any power failure. */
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
            throw new IllegalStateException("what is durable cannot be read: directory=" + image, failed);
        }
    }

    /** Returns the batches in the files of a log of any topic. The process may be dead. */
    List<SeenBatch> batchesOf(String log) {
        return new StoredLog(this, 0, directory.resolve(log)).find(0, Long.MAX_VALUE);
    }

    Path logDirectory(int partition) {
        return directory.resolve(SimClient.TOPIC + "-" + partition);
    }

    /** Returns the contents of the log's topic id file. */
    String ownerOf(String log) {
        // A failed write may have left out the final newline.
        return textOf(directory.resolve(log).resolve(OWNER)).strip();
    }

    /** Returns the text of a file, or "" if it is missing. A relative path starts at the data directory. */
    String textOf(Path path) {
        Path file = directory.resolve(path);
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

    /** Lists the logs on disk, except incomplete directories without a topic id. */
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
            throw new IllegalStateException("the directory cannot be listed: directory=" + directory, failed);
        }
    }

    /** A log needs its own files, the data directory and the files shared by all logs. */
    boolean isNeededBy(Log log, Path file) {
        Path inside = directory.relativize(file);
        return inside.getName(0).toString().equalsIgnoreCase(log.partition().toString())
                || (inside.getNameCount() == 1 && (file.equals(directory) || !files.isDirectory(file)));
    }

    /** Includes logs of earlier topics with this name, and partly deleted logs. */
    long logsOf(String topic) {
        return logs().stream().filter(name -> name.startsWith(topic + "-")).count();
    }

    /** Returns whether a lane or the conductor has failed permanently. */
    boolean hasFailed() {
        BrokerProcess running = process;
        return running != null
                && (running.broker.lanes().stream().anyMatch(lane -> LaneView.fenceCause(lane) != null)
                        || running.broker.conductor().isFailed());
    }
}
