package io.tidemark.jdbc;

import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IncrementalRebalanceListener;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.WakeupException;
import io.tidemark.jdbc.OutboxTable.Survey;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.thread.Runner;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps an instance in the outbox's group, and runs a {@link RelayTerm} while it owns the partition. After any error it
 * leaves the group, so that an instance without that problem takes over. Owned by its thread, except for
 * {@link #status}, {@link #hasSeenRows} and {@link #stop}.
 */
final class Relay implements IncrementalRebalanceListener {
    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);
    private static final Duration POLL = Duration.ofSeconds(1);
    private static final Duration STALL = Duration.ofSeconds(15);
    private static final long WARNING_INTERVAL_NS = TimeUnit.SECONDS.toNanos(30);

    /** The parts and settings of an outbox. */
    record Setup(
            OutboxTable table,
            GroupTable groups,
            WriterIdentity writer,
            TopicPartition partition,
            ProducerConfig.Builder producer,
            Duration takeover) {}

    private final Setup setup;
    private final Waker waker;
    private final Supplier<Client> connector;
    private volatile Survey survey;
    private volatile @Nullable Client client;
    private volatile @Nullable Consumer consumer;
    private volatile @Nullable RelayTerm term;
    private volatile @Nullable Throwable failure;
    private volatile boolean isStopped;
    private boolean mustAdopt;
    private long warnAtNs = System.nanoTime();

    Relay(Setup setup, Waker waker, Supplier<Client> connector, boolean adoptsRows) throws SQLException {
        this.setup = setup;
        this.waker = waker;
        this.mustAdopt = adoptsRows;
        this.connector = connector;
        survey = setup.table.survey();
    }

    void run() {
        // The first round runs even after a stop, so that the rows of a short job get their cluster.
        do {
            try {
                leave();
                pauseAfterFailure();
                if (!isStopped || failure == null) {
                    serve();
                }
            } catch (Throwable e) {
                // The heap may be full, so the next round does all that allocates.
                failure = e;
                Runner.pause();
            }
        } while (!isStopped);
    }

    private void pauseAfterFailure() {
        if (failure != null) {
            if (System.nanoTime() - warnAtNs >= 0) {
                warnAtNs = System.nanoTime() + WARNING_INTERVAL_NS;
                LOG.warn("the outbox keeps its rows and tries again: topic={}", setup.partition.topic(), failure);
            }
            Thread.interrupted();
            LockSupport.parkNanos(POLL.toNanos());
        }
    }

    private Client connect() throws SQLException {
        Client known = client;
        Client connected = known == null || known.isFailed() ? connector.get() : known;
        client = connected;
        setup.writer.onConnected(connected.admin().describeCluster().clusterId());
        if (mustAdopt) {
            adopt();
            mustAdopt = false;
        }
        return connected;
    }

    private void adopt() throws SQLException {
        Set<String> reported = new HashSet<>();
        setup.table.adopt(other -> {
            if (reported.add(other)) {
                LOG.warn(
                        "this instance adopts the outbox of another cluster: topic={}, otherClusterId={}; it gets only"
                                + " the rows that were not published yet. Records that the other cluster's listeners"
                                + " had not handled are lost unless that cluster returns. Keep the brokers' data"
                                + " directories on disks that outlast their instances",
                        setup.partition.topic(),
                        other);
            }
        });
    }

    private void serve() throws SQLException {
        survey = setup.table.survey();
        Client connected = connect();
        if (survey.group().clusterId().isEmpty()) {
            setup.groups.nameCluster(setup.writer.clusterId());
        }
        String suffix = survey.group().suffix();
        Consumer member = join(connected, suffix);
        boolean isBusy = false;
        boolean isLast = false;
        while (!isLast) {
            boolean isIdle = !isStopped && poll(member, isBusy) == 0 && !isBusy;
            // One more batch publishes what was committed just before the stop.
            isLast = isStopped;
            if (term == null && member.assignment().contains(setup.partition)) {
                term = new RelayTerm(setup, connected, member);
            }
            survey = setup.table.survey();
            if (!survey.group().suffix().equals(suffix)) {
                return;
            }
            RelayTerm own = term;
            if (own != null) {
                isBusy = own.relay(survey, member.groupPositions().offsets().get(setup.partition));
                if (isIdle || isLast) {
                    own.onIdle();
                }
            } else if (isBusy || !survey.heads().isEmpty()) {
                isBusy = false;
                // If the topic was deleted, no instance is the relay.
                createTopic(connected.admin());
            }
            failure = null;
        }
    }

    private static int poll(Consumer member, boolean isBusy) {
        try {
            return member.poll(isBusy ? Duration.ZERO : POLL, wake -> {});
        } catch (WakeupException stopped) {
            return 0;
        }
    }

    private Consumer join(Client connected, String suffix) {
        createTopic(connected.admin());
        waker.use(connected);
        Consumer member = connected.consumer(ConsumerConfig.builder()
                .groupId(setup.partition.topic() + "." + suffix)
                .sessionTimeout(setup.takeover)
                .maxPollInterval(setup.takeover.multipliedBy(6))
                .maxPollRecords(Integer.MAX_VALUE)
                .autoOffsetReset(OffsetReset.EARLIEST)
                .build());
        consumer = member;
        member.subscribe(List.of(setup.partition.topic()), this);
        return member;
    }

    /** Looks first, so that the right to create the topic is needed only if it is missing. */
    private void createTopic(Admin admin) {
        if (!admin.listTopics().contains(setup.partition.topic())) {
            admin.createTopic(NewTopic.builder(setup.partition.topic())
                    .partitions(1)
                    .setting("cleanup.policy", "delete")
                    .setting("segment.bytes", "1048576")
                    .setting("retention.bytes", "1048576")
                    .ifNotExists()
                    .build());
        }
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        RelayTerm ended = term;
        term = null;
        if (ended != null) {
            ended.close();
        }
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        onPartitionsRevoked(partitions);
    }

    private void leave() {
        onPartitionsRevoked(List.of());
        Consumer member = consumer;
        if (member != null) {
            member.closeWithoutCommit();
            consumer = null;
        }
    }

    void cleanUp(boolean closesClient) {
        leave();
        try {
            Thread.interrupted();
            setup.writer.close();
        } catch (SQLException | RuntimeException e) {
            LOG.warn("the rows that were sent without a broker go to the cluster that the database names", e);
        }
        Client connected = client;
        if (closesClient && connected != null) {
            connected.close(Duration.ZERO);
        }
    }

    void stop() {
        isStopped = true;
        Consumer member = consumer;
        if (member != null) {
            member.wakeup();
        }
    }

    boolean hasSeenRows() {
        return survey.hasRows();
    }

    OutboxStatus status() {
        Survey last = survey;
        RelayTerm own = term;
        Duration since = Duration.ofNanos(System.nanoTime() - last.atNs());
        Duration age = last.heads().stream()
                .map(head -> since.plusMillis(head.ageMs()))
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
        String stall = since.compareTo(STALL) > 0 ? "waiting for the database or the cluster; check both" : null;
        String error = isStopped ? "the outbox is closed" : Objects.toString(failure, stall);
        return new OutboxStatus(own != null, age, own == null ? List.of() : own.held(), error);
    }
}
