package io.tidemark.backup.internal.write;

import io.tidemark.backup.internal.NameLists;
import io.tidemark.backup.internal.store.TopicBackup;
import io.tidemark.backup.internal.store.WriterSettings;
import io.tidemark.client.BrokerDescription;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.CoordinatorRoute;
import io.tidemark.client.internal.agent.GroupCall;
import io.tidemark.client.internal.agent.MetadataCall;
import io.tidemark.client.internal.agent.MetadataReplyReader;
import io.tidemark.client.internal.agent.ReplicaCall;
import io.tidemark.text.LogText;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds out what the cluster's lists leave out. They show only what the writer's principal may describe. */
final class Rights {
    private static final Logger LOG = LoggerFactory.getLogger(Rights.class);

    /** No rule is meant for these names, and no prefix matches both. */
    private static final List<String> UNUSED_NAMES = List.of("0-tidemark-backup-probe", "Z-tidemark-backup-probe");

    private static final long PROBE_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long ABSENCE_NS_MAX = TimeUnit.SECONDS.toNanos(20);
    private static final String DENIED = "the backup's principal may no longer describe the topic; grant the right"
            + " again, or leave the topic out with --exclude";

    private final WriterSettings settings;
    /** By topic id: the {@link System#nanoTime} since which no broker has had a replica of a denied topic. */
    private final Map<UUID, Long> absentSinceNs = new HashMap<>();

    private Set<String> deniedGroups = Set.of();
    private boolean hasProbed;

    Rights(WriterSettings settings) {
        this.settings = settings;
    }

    /** Warns once if the principal's rules cover only some topics or groups. */
    void warnIfPartial(ClientAgent.Context context) {
        if (hasProbed || !context.agent().cluster().hasAuthorizer()) {
            return;
        }
        final List<String> kinds = new ArrayList<>();
        if (describe(context, UNUSED_NAMES).failures().containsValue(ErrorCode.AUTHORIZATION_FAILED)) {
            kinds.add("topics");
        }
        if (UNUSED_NAMES.stream().anyMatch(name -> isGroupDenied(context, name))) {
            kinds.add("groups");
        }
        hasProbed = true;
        if (!kinds.isEmpty()) {
            LOG.warn(
                    "the backup's principal may not describe all {}, so the backup leaves out the others: location={};"
                            + " unless that is intended, grant it 'read topic *' and 'describe group *'",
                    String.join(" and ", kinds),
                    settings.location());
        }
    }

    /**
     * Warns when the set of denied groups changes. They are not reported as behind, because a group that was deleted
     * together with its rule looks the same, and would fail the backup's check for ever.
     */
    void warnOfGroups(Set<String> denied) {
        if (!denied.isEmpty() && !denied.equals(deniedGroups)) {
            LOG.warn(
                    "the backup's principal may no longer describe some groups, so the backup keeps their last offsets:"
                            + " location={}, groups={}; unless they were deleted, grant the right again",
                    settings.location(),
                    LogText.escape(NameLists.shorten(List.copyOf(denied))));
        }
        deniedGroups = denied;
    }

    private static boolean isGroupDenied(ClientAgent.Context context, String group) {
        final GroupCall call = new GroupCall(
                new GroupRequest.Find(group),
                new CoordinatorRoute(context),
                context.clock().nanoTime() + PROBE_NS);
        try {
            return context.agent().ask(call).code() == ErrorCode.AUTHORIZATION_FAILED;
        } catch (ClientClosedException e) {
            throw e;
        } catch (TidemarkException noCoordinator) {
            // Any broker would have denied the request.
            return false;
        }
    }

    private static MetadataReplyReader describe(ClientAgent.Context context, Collection<String> topics) {
        return context.agent()
                .ask(new MetadataCall(topics, 0, context.clock().nanoTime() + context.requestTimeoutNs()));
    }

    /** Of the topics that the cluster no longer lists, returns those that may still exist, with the reason. */
    Map<TopicBackup, String> hidden(ClientAgent.Context context, List<TopicBackup> unlisted) {
        final Map<TopicBackup, String> hidden = new HashMap<>();
        absentSinceNs.keySet().retainAll(unlisted.stream().map(TopicBackup::id).toList());
        if (unlisted.isEmpty()) {
            return hidden;
        }
        final MetadataReplyReader reply =
                describe(context, unlisted.stream().map(TopicBackup::name).toList());
        final long deadlineNs = context.clock().nanoTime() + PROBE_NS;
        for (TopicBackup topic : unlisted) {
            final ErrorCode code = reply.failures().getOrDefault(topic.name(), ErrorCode.UNKNOWN_TOPIC);
            if (code == ErrorCode.AUTHORIZATION_FAILED) {
                if (!isDeleted(context, reply.cluster(), topic, deadlineNs)) {
                    hidden.put(topic, DENIED);
                }
            } else if (code != ErrorCode.UNKNOWN_TOPIC) {
                hidden.put(topic, "the broker cannot describe the topic: " + code.text());
            } else if (reply.topics().stream().anyMatch(each -> each.topicId().equals(topic.id()))) {
                hidden.put(topic, "the cluster's list of topics has left it out");
            }
        }
        return hidden;
    }

    /** A denial does not say whether a name exists, but a broker denies a request by id only if it has the replica. */
    private boolean isDeleted(
            ClientAgent.Context context, ClusterDescription cluster, TopicBackup topic, long deadlineNs) {
        final List<Integer> running =
                cluster.brokers().stream().map(BrokerDescription::id).toList();
        if (!running.containsAll(topic.brokers())
                || cluster.brokers().stream().anyMatch(broker -> mayHaveReplica(context, broker, topic, deadlineNs))) {
            absentSinceNs.remove(topic.id());
            return false;
        }
        // A broker that has just started may not have opened its replica yet.
        final long nowNs = System.nanoTime();
        return nowNs - absentSinceNs.computeIfAbsent(topic.id(), id -> nowNs)
                >= Math.min(ABSENCE_NS_MAX, settings.interval().toNanos() / 2);
    }

    private static boolean mayHaveReplica(
            ClientAgent.Context context, BrokerDescription broker, TopicBackup topic, long deadlineNs) {
        try {
            return context.agent().ask(new ReplicaCall(broker.id(), topic.id(), 0, deadlineNs));
        } catch (ClientClosedException e) {
            throw e;
        } catch (TidemarkException noReply) {
            return true;
        }
    }
}
