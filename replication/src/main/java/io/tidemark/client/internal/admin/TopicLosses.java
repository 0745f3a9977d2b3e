package io.tidemark.client.internal.admin;

import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What the controller knows of a topic's missing records.
 *
 * @param isDeleted whether it remembers the topic's deletion, which it does for at least seven days
 * @param lossEpochs for each partition, the leader epoch of its last declared loss or -1; empty for an unknown topic
 */
public record TopicLosses(boolean isDeleted, List<Integer> lossEpochs) {
    /** Returns null if the controller does not tell, because it is of release 0.9 or denies the request. */
    public static @Nullable TopicLosses ask(ClientAgent.Context context, String topic, UUID topicId) {
        return ask(context, topic, Map.of(AdminSettings.TOPIC_ID, topicId.toString()));
    }

    /** Returns false only if the controller says that it remembers no deletion at all. */
    public static boolean mayHaveDeletedAny(ClientAgent.Context context) {
        final TopicLosses losses = ask(context, "", Map.of());
        return losses == null || losses.isDeleted;
    }

    private static @Nullable TopicLosses ask(ClientAgent.Context context, String topic, Map<String, String> settings) {
        final AdminCall call = new AdminCall(
                "describing the losses of topic " + topic,
                new AdminCommand(AdminOperation.DESCRIBE_LOSSES.code(), 0, topic, settings, List.of()),
                ErrorCode.NONE,
                context.metadata(),
                context.clock().nanoTime() + context.requestTimeoutNs());
        try {
            final AdminReply reply = context.agent().ask(call);
            return new TopicLosses(
                    reply.message().equals(AdminSettings.DELETED),
                    reply.results().stream()
                            .map(result -> Integer.valueOf(result.message()))
                            .toList());
        } catch (TidemarkException e) {
            if (e.reason() == ErrorCode.INVALID_REQUEST || e.reason() == ErrorCode.AUTHORIZATION_FAILED) {
                return null;
            }
            throw e;
        }
    }
}
