package io.tidemark.statemachine.core;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.statemachine.RequestId;
import io.tidemark.statemachine.Snapshot;
import io.tidemark.statemachine.StateMachine;
import io.tidemark.statemachine.core.Outcome.Status;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class ReplicaTest {
    private static final long HOST = 1;
    private static final byte[] COMMAND = {7};
    private static final long SECOND = 1_000_000_000;

    private final Host host = new Host();

    /** Counts commands, and retains two sessions, three request ids and two results of each. */
    private static final class Host implements StateMachine<byte[], byte[]>, Replica.Events {
        final Replica replica = new Replica(this, HOST, new Limits(2, 3, 130), this);
        final List<Long> skipped = new ArrayList<>();
        byte count;
        boolean forgetsToFlush;
        long timeMs;
        Outcome outcome;
        Lease lease;
        SnapshotTask task;

        Outcome append(byte[] record) {
            replica.apply(replica.nextOffset(), 1000 - replica.nextOffset(), record);
            return outcome;
        }

        @Override
        public byte[] apply(long offset, long nowMs, byte[] command) {
            timeMs = nowMs;
            return new byte[] {++count};
        }

        @Override
        public Snapshot snapshot() {
            final byte fixed = count;
            return forgetsToFlush ? out -> {} : out -> out.write(fixed);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            count = (byte) in.read();
            assertEquals(-1, in.read());
        }

        @Override
        public void onOutcome(long sequence, Outcome reported) {
            outcome = reported;
        }

        @Override
        public void onLease(Lease current) {
            lease = current;
        }

        @Override
        public void onSnapshotRequest(long id, Supplier<SnapshotTask> capture) {
            task = capture.get();
        }

        @Override
        public void onSkipped(long offset) {
            skipped.add(offset);
        }
    }

    private static byte[] command(long submitter, long sequence, long floor) {
        return Records.command(submitter, sequence, 0, floor, Records.NO_TERM, COMMAND);
    }

    private static byte[] request(long offset, int unique) {
        return Records.request(HOST, 0, new RequestId(offset, new UUID(0, unique)), COMMAND);
    }

    private List<byte[]> snapshot(long id) throws IOException {
        host.append(Records.snapshotRequest(HOST, id));
        final List<byte[]> records = new ArrayList<>();
        host.task.write(50, records::add);
        host.task.writeTrailer(records::add);
        return records;
    }

    private static SnapshotScan scan(List<byte[]> records) {
        final SnapshotScan scan = new SnapshotScan();
        for (int offset = 0; offset < records.size(); offset++) {
            scan.accept(offset, records.get(offset));
        }
        return scan;
    }

    @Test
    void shouldNeverApplyACommandOfAnEvictedSessionAgain() {
        host.append(command(HOST, 0, 0));
        host.append(command(2, 0, 0));
        assertArrayEquals(new byte[] {1}, host.append(command(HOST, 0, 0)).result());
        host.append(command(3, 0, 0));
        assertEquals(Status.EXPIRED, host.append(command(HOST, 0, 0)).status());
        assertEquals(Status.APPLIED, host.append(command(HOST, 1, 5)).status());
        assertEquals(Status.EXPIRED, host.append(command(HOST, 0, 0)).status());
        assertEquals(4, host.count);
        assertEquals(1000, host.timeMs);
    }

    @Test
    void shouldEvictResultsBeforeRequestIdsAndThenRejectOldIds() {
        host.append(request(0, 1));
        host.append(request(0, 2));
        assertArrayEquals(new byte[] {1}, host.append(request(0, 1)).result());
        host.append(request(0, 3));
        assertEquals(Status.EXPIRED, host.append(request(0, 1)).status());
        assertEquals(Status.APPLIED, host.append(request(0, 4)).status());
        assertEquals(Status.EXPIRED, host.append(request(0, 1)).status());
        assertEquals(Status.APPLIED, host.append(request(1, 5)).status());
        assertEquals(Status.INVALID_ID, host.append(request(100, 6)).status());
        assertEquals(5, host.count);
    }

    @Test
    void shouldSkipForeignRecordsAndStopAtAGapOrANewerFormat() {
        final byte[] valid = command(HOST, 0, 0);
        for (byte[] foreign :
                Arrays.asList(null, new byte[0], "hello, world".getBytes(UTF_8), Arrays.copyOf(valid, 45))) {
            host.append(foreign);
        }
        assertEquals(List.of(0L, 1L, 2L, 3L), host.skipped);
        assertThrows(IllegalStateException.class, () -> host.replica.apply(5, 0, valid));
        valid[4]++;
        assertThrows(IllegalStateException.class, () -> host.append(valid));
        assertEquals(0, host.count);
    }

    @Test
    void shouldKeepTheStoredFormat() throws IOException {
        final HexFormat hex = HexFormat.of();
        assertEquals(
                "544d534d0100" + "%016x%016x%016x%016x%016x".formatted(1, 2, 3, 4, 5) + "07",
                hex.formatHex(Records.command(1, 2, 3, 4, 5, COMMAND)));
        host.append(command(HOST, 0, 0));
        host.append(request(0, 1));
        final List<byte[]> records = snapshot(9);
        // The trailer's size and checksum cover the layout of the replica's state.
        assertEquals(
                "544d534d0108" + "%016x%016x%016x%016x".formatted(9, 2, 0xb3, 0x2de1311e),
                hex.formatHex(records.get(records.size() - 1)));
    }

    @Test
    void shouldFallBackToThePreviousSnapshotWhicheverByteIsCorrupt() throws IOException {
        host.append(request(0, 1));
        final List<byte[]> records = snapshot(11);
        final int previous = records.size();
        records.addAll(snapshot(13));
        assertEquals(13, scan(records).from(0).get(0).id());
        for (byte[] record : records.subList(previous, records.size())) {
            for (int index = 0; index < record.length; index++) {
                record[index] ^= 0x10;
                assertEquals(11, scan(records).from(0).get(0).id());
                assertEquals(List.of(), scan(records).from(2));
                record[index] ^= 0x10;
            }
        }
    }

    @Test
    void shouldRestoreTheSameStateAndCheckItAgainstTheLog() throws IOException {
        for (int i = 0; i < 5; i++) {
            host.append(request(2L * i, i));
            host.append(command(1 + i % 3, i, 2L * i));
        }
        final List<byte[]> records = snapshot(11);
        final StoredSnapshot stored = scan(records).from(0).get(0);
        final Host other = new Host();
        other.replica.restore(stored, records.iterator()::next);
        assertArrayEquals(host.replica.state(), other.replica.state());
        assertEquals(10, other.count);
        assertThrows(IllegalStateException.class, () -> other.append(Records.snapshotRequest(HOST, 13)));

        final byte[] lastChunk = records.get(records.size() - 2);
        lastChunk[lastChunk.length - 1]++;
        assertThrows(IOException.class, () -> other.replica.restore(stored, records.iterator()::next));
        assertTrue(other.replica.isRestoreIncomplete());
    }

    /** Adds a snapshot to a topic's records, announces it, and returns what it allows to trim. */
    private SnapshotTask.Trim complete(List<byte[]> records) throws IOException {
        final int start = records.size();
        records.addAll(snapshot(host.replica.nextOffset()));
        final SnapshotScan own = new SnapshotScan();
        for (int offset = start; offset < records.size(); offset++) {
            own.accept(offset, records.get(offset));
        }
        host.append(host.task.doneRecord(own));
        return host.task.isDoubtful() ? host.task.trim(own) : host.task.trim(scan(records));
    }

    @Test
    void shouldKeepASnapshotAndCountItsLogHoweverManyDoubtfulOnesFollow() throws IOException {
        final List<byte[]> records = new ArrayList<>();
        host.append(command(HOST, 0, 0));
        complete(records);
        host.forgetsToFlush = true;
        for (int i = 0; i < 1025; i++) {
            final long logBytes = host.replica.snapshots().logBytes();
            assertNull(complete(records));
            assertEquals(-1, host.replica.snapshots().incompleteRequest());
            assertTrue(host.replica.snapshots().logBytes() > logBytes);
        }
        assertNull(host.task.trim(scan(records)));
        assertEquals(
                List.of(1L),
                scan(records).from(0).stream().map(StoredSnapshot::offset).toList());

        host.forgetsToFlush = false;
        assertEquals(new SnapshotTask.Trim(1, 0), complete(records));
    }

    /** They skip a type above 12 in the snapshots topic, and ignore further bytes of a known record. */
    @Test
    void shouldHideADoubtfulSnapshotFromEarlierReleases() throws IOException {
        host.forgetsToFlush = true;
        snapshot(1);
        assertFalse(host.task.isDoubtful(), "no command has been applied");
        host.append(command(HOST, 0, 0));

        final List<byte[]> records = snapshot(2);

        assertEquals("544d534d010d", HexFormat.of().formatHex(records.get(records.size() - 1), 0, 6));
        assertEquals("544d534d0106", HexFormat.of().formatHex(host.task.doneRecord(scan(records)), 0, 6));
    }

    @Test
    void shouldNotTrimToALateSnapshotBeforeADoubtfulOne() throws IOException {
        host.append(command(HOST, 0, 0));
        final List<byte[]> late = snapshot(100);
        final List<byte[]> records = new ArrayList<>();
        host.forgetsToFlush = true;
        complete(records);
        host.forgetsToFlush = false;
        records.addAll(snapshot(101));
        records.addAll(late);

        assertNull(host.task.trim(scan(records)));
    }

    @Test
    void shouldTrimToThePreviousSnapshotOnlyIfBothAreReadBack() throws IOException {
        host.append(command(HOST, 0, 0));
        assertTrue(host.replica.snapshots().isDue(1, Long.MAX_VALUE));
        final List<byte[]> records = snapshot(1);
        assertNull(host.task.doneRecord(scan(records.subList(0, records.size() - 1))));
        assertNull(host.task.trim(scan(records)));
        host.append(host.task.doneRecord(scan(records)));
        assertFalse(host.replica.snapshots().isDue(1, Long.MAX_VALUE));

        final List<byte[]> second = snapshot(2);
        assertNull(host.task.trim(scan(second)));
        records.addAll(second);
        assertEquals(new SnapshotTask.Trim(1, 0), host.task.trim(scan(records)));
    }

    @Test
    void shouldContinueFromATokenOnlyInItsOwnLog() throws IOException {
        final UUID topic = new UUID(1, 2);
        host.append(request(0, 1));
        final byte[] token = Checkpoint.of(host.replica, topic);
        final Host same = new Host();
        assertTrue(Checkpoint.resume(same.replica, token, topic, 1));
        same.append(request(0, 1));
        assertArrayEquals(token, Checkpoint.of(same.replica, topic));

        assertThrows(IllegalStateException.class, () -> Checkpoint.resume(new Host().replica, token, topic, 0));
        final Host rewritten = new Host();
        Checkpoint.resume(rewritten.replica, token, topic, 1);
        assertThrows(IllegalStateException.class, () -> rewritten.append(request(0, 2)));
    }

    @Test
    void shouldExtendATermByAStoredRenewalUnlessTheHostIsFarBehind() {
        final Election election = new Election(HOST, 5 * SECOND, 0);
        host.append(election.poll(0, true));
        election.observe(host.lease, 0);
        for (long nowNs = SECOND; nowNs < 13 * SECOND; nowNs += SECOND) {
            assertEquals(0, election.activeTerm(nowNs));
            election.onStored(election.poll(nowNs, true), 10 * SECOND, nowNs);
        }
        assertEquals(Records.NO_TERM, election.activeTerm(13 * SECOND));
    }

    @Test
    void shouldGiveUpALeaseThatItClaimedBeforeItDeclined() {
        final Election election = new Election(HOST, 5 * SECOND, 0);
        host.append(election.poll(0, true));
        election.mayLead(false);
        election.observe(host.lease, 0);
        assertEquals(Records.NO_TERM, election.activeTerm(0));
        host.append(election.poll(SECOND, true));
        assertEquals(0, host.lease.host());
    }

    @Test
    void shouldEndATermBeforeAnotherHostMayClaim() {
        final Election first = new Election(HOST, 5 * SECOND, 0);
        final Election second = new Election(2, SECOND, 0);
        final byte[] losing = second.poll(0, true);
        host.append(first.poll(0, true));
        host.append(losing);
        first.observe(host.lease, 0);
        second.observe(host.lease, 0);
        final byte[] lateRenewal = first.poll(SECOND, true);
        assertEquals(0, first.activeTerm(4 * SECOND - 1));
        assertEquals(Records.NO_TERM, first.activeTerm(4 * SECOND));
        assertNull(second.poll(5 * SECOND, true));
        final byte[] staleClaim = second.poll(5 * SECOND + 1, true);
        host.append(lateRenewal);
        host.append(staleClaim);
        assertEquals(HOST, host.lease.host());
        first.observe(host.lease, 4 * SECOND);
        assertEquals(Records.NO_TERM, first.activeTerm(4 * SECOND));
    }

    @Test
    void shouldHoldOnlyWhileASnapshotMakesProgressAndLearnFromASlowOne() {
        final Hold hold = new Hold(HOST, 30 * SECOND, 0);
        hold.onWriting(true, 0);
        hold.onProgress(29 * SECOND);
        assertNotNull(hold.poll(58 * SECOND));
        assertNull(hold.poll(59 * SECOND));
        hold.onProgress(69 * SECOND);
        assertNotNull(hold.poll(69 * SECOND));
        for (long second = 70; second <= 1000; second++) {
            hold.onProgress(second * SECOND);
            assertEquals(second >= 900, hold.isStalled(second * SECOND));
        }
        hold.onWritten(1000 * SECOND);

        hold.onWriting(true, 2000 * SECOND);
        assertFalse(hold.isStalled(2079 * SECOND));
        assertTrue(hold.isStalled(2080 * SECOND));
        hold.onProgress(3500 * SECOND);
        assertFalse(hold.isStalled(3500 * SECOND));
    }

    @Test
    void shouldPostponeSnapshotsForALimitedTimeWhileAHostIsBehind() {
        final Hold slow = new Hold(2, SECOND, 0);
        final Hold leader = new Hold(HOST, SECOND, 0);
        assertNull(slow.poll(0));
        slow.onFellBehind(0);
        assertEquals(1, Records.fields(slow.poll(0)).getLong(22));
        leader.observe(2, 0, true, 0);
        assertTrue(leader.postponesSnapshots(3 * SECOND - 1));
        assertFalse(leader.postponesSnapshots(3 * SECOND));
        slow.observe(2, 0, true, SECOND);
        assertNotNull(slow.poll(SECOND));
        assertEquals(0, Records.fields(slow.poll(900 * SECOND)).getLong(22));
        slow.observe(2, 900 * SECOND, false, 900 * SECOND);
        assertNull(slow.poll(901 * SECOND));
    }
}
