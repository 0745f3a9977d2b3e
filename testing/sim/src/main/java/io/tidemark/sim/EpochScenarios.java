package io.tidemark.sim;

import static io.tidemark.sim.Checks.assertTrue;
import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.log.Log;
import io.tidemark.log.LogSlice;
import io.tidemark.sim.History.Outcome;
import io.tidemark.sim.History.Sent;
import java.util.Arrays;

/** Leader epochs: truncation of diverged tails, stale fetches and returning leaders. */
final class EpochScenarios {
    // KIP-903: B restarts, and the ISR still lists its previous incarnation.
    void shouldNotCountFetchesFromANewerIncarnation(Scenario scenario) {
        SimBroker a = scenario.leader();
        SimBroker b = scenario.replica(0, a);
        SimBroker c = scenario.replica(0, a, b);
        scenario.commit(3);
        scenario.isolate(c);
        scenario.commit(1);
        SimCoordination way = scenario.process(a).coordination;
        way.holdCommits();
        scenario.kill(b);
        scenario.restart(b);
        Sent sent = scenario.send(1)[0];
        scenario.awaitLogEnd(b, 5);
        scenario.runFor(SECOND_NS);
        Scenario.demand("I-08", sent.outcome == Outcome.PENDING, "it is not committed: " + sent);
        way.releaseCommits();
    }

    // KIP-279: F, B and F led in turn, each leaving a tail. F needs two rounds to find the divergence, and must ignore
    // B's high watermark until then.
    void shouldTruncateSeveralEpochsInRounds(Scenario scenario) {
        SimBroker f = scenario.leader();
        SimBroker b = scenario.replica(0, f);
        SimBroker c = scenario.replica(0, f, b);
        scenario.commit(2);
        scenario.kill(c);
        scenario.awaitInSync(c, false);
        scenario.cut(f, b);
        scenario.appendAtLeader();
        scenario.appendAtLeader();
        scenario.kill(f);
        scenario.awaitLeader(b);
        scenario.appendAtLeader();
        scenario.kill(b);
        scenario.restart(f);
        scenario.awaitLeader(f);
        scenario.appendAtLeader();
        scenario.kill(f);
        scenario.restart(b);
        scenario.awaitLeader(b);
        scenario.restart(c);
        scenario.commit(3);
        scenario.heal(f, b);
        scenario.restart(f);
        scenario.awaitInSync(f, true);
    }

    // D-12: a deposed leader truncates records that a reader has leased. The leased bytes must not change.
    void shouldKeepLeasedBytesWhenALogIsTruncated(Scenario scenario) {
        LogSlice leased = new LogSlice();
        SimBroker a = scenario.leader();
        scenario.commit(3);
        scenario.isolate(a);
        scenario.appendAtLeader(5);
        Log log = a.replicas().get(0).log();
        assertTrue(log.read(0, 1 << 20, Long.MAX_VALUE, leased));
        assertTrue(leased.nextOffset() > 3);
        byte[] before = bytesOf(leased);
        scenario.cutFromCoordination(a);
        scenario.awaitOtherLeader(a);
        scenario.commit(3);
        scenario.healCoordination(a);
        scenario.heal(a);
        scenario.awaitInSync(a, true);
        scenario.runFor(2 * Scenario.SECOND_NS);
        Scenario.demand("D-12", Arrays.equals(before, bytesOf(leased)), "what is leased stays");
        leased.close();
    }

    private static byte[] bytesOf(LogSlice slice) {
        byte[] bytes = new byte[slice.length()];
        slice.byteBuffer().get(bytes);
        return bytes;
    }
}
