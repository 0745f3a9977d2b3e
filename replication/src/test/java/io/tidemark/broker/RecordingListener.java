package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Records events as text: a status, or {@code +topic-partition@epoch} for a gain and {@code -...} for a loss. */
class RecordingListener implements BrokerListener {
    final List<String> events = new CopyOnWriteArrayList<>();
    final List<BrokerState> states = new CopyOnWriteArrayList<>();

    @Override
    public void onStateChanged(BrokerState state) {
        states.add(state);
        add(state.status().name());
    }

    @Override
    public void onLeadershipGained(PartitionLeadership leadership) {
        add("+" + text(leadership));
    }

    @Override
    public void onLeadershipLost(PartitionLeadership leadership) {
        add("-" + text(leadership));
    }

    void add(String event) {
        events.add(event);
    }

    void awaitCount(int count) {
        Cluster.await(count + " events, after " + events, () -> events.size() >= count);
    }

    void expect(String... all) {
        awaitCount(all.length);
        assertEquals(List.of(all), events);
    }

    private static String text(PartitionLeadership leadership) {
        return leadership.topic() + "-" + leadership.partition() + "@" + leadership.leaderEpoch();
    }
}
