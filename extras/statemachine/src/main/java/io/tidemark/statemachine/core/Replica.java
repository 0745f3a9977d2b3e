package io.tidemark.statemachine.core;

import io.tidemark.statemachine.RequestId;
import io.tidemark.statemachine.Snapshot;
import io.tidemark.statemachine.StateMachine;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One host's copy of the replicated state: the application's machine and version, the sessions, the request ids, the
 * lease and the snapshot history. All of it depends only on the records of the commands topic. After an exception from
 * {@link #apply} the replica must be discarded; after one from {@link #restore}, only another restore may follow.
 */
public final class Replica {
    private final StateMachine<byte[], byte[]> machine;
    private final long host;
    private final Events events;
    private final Limits limits;
    private final Sessions sessions;
    private final Results results = new Results();
    private final Agreement agreement;
    private final SnapshotHistory snapshots = new SnapshotHistory();
    private Requests requests;
    private Lease lease = Lease.NONE;
    private int version;
    private long nextOffset;
    private long timeMs;
    private boolean restoring;

    /** Whether the machine ignored the stream of its last restore, which shows that its snapshots need no bytes. */
    private boolean isStateless;

    /** The restored snapshot, until its request has been found in the log. */
    private @Nullable StoredSnapshot restored;

    /** The checksum of the last record before a checkpoint, until that record has been found in the log. */
    private @Nullable Integer resumed;

    private byte @Nullable [] lastRecord;

    /** Receives what the host must act on, after the record that caused it has been applied. */
    public interface Events {
        /** Reports the outcome of a record that this host submitted, once for each copy in the log. */
        void onOutcome(long sequence, Outcome outcome);

        /** Reports a changed or restored lease. */
        void onLease(Lease lease);

        /** Asks this host for a snapshot. The supplier calls the machine, and is valid only during this call. */
        void onSnapshotRequest(long id, Supplier<SnapshotTask> capture);

        /** Reports a marker, or a foreign or malformed record, which every host skips. */
        void onSkipped(long offset);

        /** Reports that a host is catching up. See {@link Hold}. */
        default void onHold(long sender, long sentNs, boolean postpones) {}
    }

    /** Creates the replica of an empty log, for a host with a random id other than 0. */
    public Replica(StateMachine<byte[], byte[]> machine, long host, Limits limits, Events events) {
        this.machine = machine;
        this.host = host;
        this.events = events;
        this.sessions = new Sessions(limits);
        this.limits = limits;
        this.requests = new Requests(limits);
        this.agreement = new Agreement(host, results);
    }

    /** Returns the offset of the record that {@link #apply} needs next. */
    public long nextOffset() {
        return nextOffset;
    }

    /** Returns false during a restore, and until the next record shows that a loaded state belongs to this log. */
    public boolean isConsistent() {
        return !restoring && restored == null && resumed == null;
    }

    /** Returns whether a restore has failed, which leaves a part of a state. */
    public boolean isRestoreIncomplete() {
        return restoring;
    }

    /** Returns whether the log names this host as the leader, even if its term has run out by its own clock. */
    public boolean holdsLease() {
        return lease.host() == host;
    }

    public Lease lease() {
        return lease;
    }

    /** Returns the application's version that is in effect. */
    public int version() {
        return version;
    }

    /** Returns the time of the last command, or 0. */
    public long timeMs() {
        return timeMs;
    }

    public SnapshotHistory snapshots() {
        return snapshots;
    }

    public Agreement agreement() {
        return agreement;
    }

    /**
     * Applies the next record of the commands topic. Throws what the machine throws.
     *
     * @throws IllegalStateException if the record does not continue this state, or has a newer format
     */
    public void apply(long offset, long timestampMs, byte @Nullable [] record) {
        final Records.Type type = Records.type(record);
        if (type == null && Records.version(record) > 1 && isConsistent()) {
            throw new IllegalStateException("the record has a newer format: version=" + Records.version(record)
                    + ", supported=" + Records.VERSION + "; upgrade Tidemark on this host");
        }
        advance(offset, timestampMs, type, record);
    }

    /**
     * Passes a record of a transaction, or with null a marker. No host uses transactions, so every host skips such a
     * record without knowing its outcome, and an open transaction delays nothing.
     */
    public void skip(long offset, byte @Nullable [] record) {
        advance(offset, 0, null, record);
    }

    private void advance(long offset, long timestampMs, Records.@Nullable Type type, byte @Nullable [] record) {
        if (offset != nextOffset) {
            throw new IllegalStateException("the log has a gap: expectedOffset=" + nextOffset + ", offset=" + offset
                    + "; the topic must never be compacted");
        }
        lastRecord = record;
        if (restored != null || resumed != null) {
            confirm(type, record);
            return;
        }
        snapshots.count(
                record == null ? 0 : record.length, type == Records.Type.COMMAND || type == Records.Type.REQUEST);
        nextOffset++;
        if (record == null || type == null) {
            events.onSkipped(offset);
            return;
        }
        final ByteBuffer fields = Records.fields(record);
        switch (type) {
            case COMMAND -> onCommand(offset, timestampMs, fields);
            case REQUEST -> onRequest(offset, timestampMs, fields);
            case CLAIM -> onClaim(offset, fields);
            case RENEWAL, RESIGNATION, DEPARTURE -> onLeaseChange(offset, type, fields);
            case SNAPSHOT_REQUEST -> onSnapshotRequest(offset, fields.getLong(), fields.getLong());
            case SNAPSHOT_DONE -> onSnapshotDone(fields, timestampMs);
            case HOLD -> onHold(offset, fields);
            case UPGRADE -> onUpgrade(fields.getLong(), fields.getLong(), fields.getLong());
            case CHUNK, TRAILER, VERSIONED_TRAILER, DOUBTFUL_TRAILER -> events.onSkipped(offset);
        }
    }

    private void confirm(Records.@Nullable Type type, byte @Nullable [] record) {
        if (restored != null) {
            checkRequestOf(restored, type, record);
        } else if (!Objects.equals(resumed, lastChecksum())) {
            throw Checkpoint.foreign("storedOffset=" + nextOffset);
        }
        restored = null;
        resumed = null;
        nextOffset++;
    }

    private int lastChecksum() {
        return lastRecord == null ? 0 : Requests.checksum(lastRecord);
    }

    private void onHold(long offset, ByteBuffer fields) {
        final long sender = fields.getLong();
        final long second = fields.getLong();
        final boolean postpones = fields.getLong() != 0;
        final Vote vote = Vote.decode(sender, second, fields);
        if (vote == null) {
            agreement.onHeard(sender);
            events.onHold(sender, second, postpones);
        } else {
            agreement.onVote(offset, vote);
        }
    }

    private void onSnapshotDone(ByteBuffer fields, long timestampMs) {
        final long offset = fields.getLong();
        if (offset == snapshots.incompleteRequest()) {
            agreement.onSnapshotDone(offset);
        }
        snapshots.onDone(offset, fields.getLong(), fields.getLong(), fields.hasRemaining(), timestampMs);
    }

    private void onUpgrade(long submitter, long sequence, long target) {
        if (target > version) {
            setVersion(target);
        }
        if (submitter == host) {
            events.onOutcome(sequence, Outcome.applied(null));
        }
    }

    private void setVersion(long target) {
        requireVersion(target);
        if (target != version) {
            version = (int) target;
            machine.onLogicVersion(version);
        }
    }

    /** Throws an {@link IllegalStateException} if the machine's code does not have a version. */
    public void requireVersion(long target) {
        if (target > machine.logicVersion()) {
            throw new IllegalStateException("the state machine was upgraded beyond this host's code: version=" + target
                    + ", supported=" + machine.logicVersion() + "; deploy the newer application on this host");
        }
    }

    private static void checkRequestOf(StoredSnapshot snapshot, Records.@Nullable Type type, byte @Nullable [] record) {
        if (record == null
                || type != Records.Type.SNAPSHOT_REQUEST
                || Records.fields(record).getLong(Records.HEADER_BYTES + Long.BYTES) != snapshot.id()) {
            throw new IllegalStateException("the snapshot belongs to another log: snapshotOffset=" + snapshot.offset()
                    + "; the commands topic was recreated or has lost records");
        }
    }

    private void onCommand(long offset, long timestampMs, ByteBuffer fields) {
        final long submitter = fields.getLong();
        final long sequence = fields.getLong();
        final long confirmed = fields.getLong();
        final long floor = fields.getLong();
        final long term = fields.getLong();
        Outcome outcome = sessions.find(submitter, sequence, floor);
        if (outcome == null && term != Records.NO_TERM && !lease.isCurrent(term)) {
            outcome = Outcome.TERM_ENDED;
        }
        if (outcome == null) {
            outcome = run(offset, timestampMs, submitter, Records.payload(fields));
            sessions.add(submitter, sequence, confirmed, offset, outcome);
        }
        if (submitter == host) {
            events.onOutcome(sequence, outcome);
        }
    }

    private void onRequest(long offset, long timestampMs, ByteBuffer fields) {
        final long submitter = fields.getLong();
        final long sequence = fields.getLong();
        final long floor = fields.getLong();
        Outcome outcome = Outcome.INVALID_ID;
        if (floor >= 0 && floor <= offset) {
            final RequestId id = new RequestId(floor, new UUID(fields.getLong(), fields.getLong()));
            final byte[] command = Records.payload(fields);
            final int checksum = Requests.checksum(command);
            outcome = requests.find(id, checksum);
            if (outcome == null) {
                outcome = run(offset, timestampMs, submitter, command);
                requests.add(id, offset, checksum, outcome);
            }
        }
        if (submitter == host) {
            events.onOutcome(sequence, outcome);
        }
    }

    private Outcome run(long offset, long timestampMs, long submitter, byte[] command) {
        timeMs = Math.max(timeMs, timestampMs);
        final byte[] result = machine.apply(offset, timeMs, command);
        results.add(offset, result, submitter == host);
        return Outcome.applied(result);
    }

    private void onClaim(long offset, ByteBuffer fields) {
        final long claimant = fields.getLong();
        if (fields.getLong() == lease.offset()) {
            lease = new Lease(offset, claimant, offset, fields.getLong(), fields.getLong());
            events.onLease(lease);
        }
    }

    private void onLeaseChange(long offset, Records.Type type, ByteBuffer fields) {
        final long subject = fields.getLong();
        if (type == Records.Type.DEPARTURE ? lease.host() == subject : lease.isCurrent(subject)) {
            lease = type == Records.Type.RENEWAL
                    ? new Lease(lease.term(), lease.host(), offset, lease.timeoutNs(), fields.getLong())
                    : new Lease(lease.term(), 0, offset, 0, 0);
            agreement.onHeard(lease.host());
            events.onLease(lease);
        }
    }

    private void onSnapshotRequest(long offset, long writer, long id) {
        snapshots.onRequest(offset);
        agreement.onSnapshotRequest(offset);
        if (writer == host) {
            events.onSnapshotRequest(id, () -> capture(id, offset));
        }
    }

    private SnapshotTask capture(long id, long offset) {
        final byte[] state = state();
        final Snapshot view = Objects.requireNonNull(machine.snapshot(), "snapshot() returned null");
        final SnapshotTask task = new SnapshotTask(id, offset, version, snapshots.lastComplete(), state, view);
        // The time is 0 until the first command.
        if (isStateless || timeMs == 0) {
            task.allowEmpty();
        }
        return task;
    }

    /** Returns the outcome of a command of this host that a restored snapshot covers, or else null. */
    public @Nullable Outcome outcome(long sequence, long floor) {
        return sessions.find(host, sequence, floor);
    }

    /** Like {@link #outcome(long, long)}, for a command with a request id. */
    public @Nullable Outcome outcome(RequestId id, byte[] command) {
        return requests.find(id, Requests.checksum(command));
    }

    /** Like {@link #outcome(long, long)}, for an upgrade. */
    public @Nullable Outcome outcome(int target) {
        return target <= version ? Outcome.applied(null) : null;
    }

    /** Returns the replicated state other than the machine's, as a snapshot stores it. Equal at equal offsets. */
    public byte[] state() {
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            writeState(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private void writeState(DataOutput out) throws IOException {
        out.writeLong(timeMs);
        out.writeLong(lease.term());
        out.writeLong(lease.host());
        out.writeLong(lease.offset());
        out.writeLong(lease.timeoutNs());
        out.writeLong(lease.sentNs());
        snapshots.write(out);
        sessions.write(out);
        requests.write(out);
    }

    private void readState(DataInput in, long offset) throws IOException {
        timeMs = in.readLong();
        lease = new Lease(in.readLong(), in.readLong(), in.readLong(), in.readLong(), in.readLong());
        snapshots.read(in, offset);
        sessions.read(in);
        requests = Requests.read(in, limits);
    }

    void writeCheckpoint(DataOutput out) throws IOException {
        out.writeLong(nextOffset);
        out.writeInt(lastChecksum());
        out.writeInt(version);
        writeState(out);
        snapshots.writeProgress(out);
        agreement.write(out, nextOffset);
    }

    /** The next record to apply is the last one before the checkpoint, which is only compared. */
    void readCheckpoint(DataInput in) throws IOException {
        nextOffset = in.readLong() - 1;
        resumed = in.readInt();
        setVersion(in.readInt());
        readState(in, nextOffset);
        snapshots.readProgress(in);
        agreement.read(in, nextOffset + 1);
        events.onLease(lease);
    }

    void requireRestore() {
        restoring = true;
    }

    /**
     * Replaces the state with a snapshot. The next record to apply is the snapshot's request.
     *
     * @param records supplies the values of the snapshots topic in order, from the snapshot's first chunk
     */
    public void restore(StoredSnapshot snapshot, Supplier<byte[]> records) throws IOException {
        final ChunkInput chunks = new ChunkInput(snapshot, records);
        restoring = true;
        resumed = null;
        setVersion(snapshot.version());
        readState(new DataInputStream(chunks), snapshot.offset());
        agreement.onRestored(snapshot.offset());
        isStateless = !chunks.restoreInto(machine);
        restoring = false;
        nextOffset = snapshot.offset();
        restored = snapshot;
        events.onLease(lease);
    }
}
