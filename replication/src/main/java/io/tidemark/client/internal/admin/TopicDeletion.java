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
 * What the controller knows of a topic that may be missing.
 *
 * @param isDeleted whether it remembers the topic's deletion, which it does for at least seven days
 * @param partitions the number of its partitions, or 0 for an unknown topic
 */
public record TopicDeletion(boolean isDeleted, int partitions) {
    /** Returns null if the controller does not tell, because it is of release 0.9 or denies the request. */
    public static @Nullable TopicDeletion ask(ClientAgent.Context context, String topic, UUID topicId) {
        return ask(context, topic, Map.of(AdminSettings.TOPIC_ID, topicId.toString()));
    }

    /** Returns false only if the controller says that it remembers no deletion at all. */
    public static boolean mayHaveDeletedAny(ClientAgent.Context context) {
        final TopicDeletion deletion = ask(context, "", Map.of());
        return deletion == null || deletion.isDeleted;
    }

    private static @Nullable TopicDeletion ask(
            ClientAgent.Context context, String topic, Map<String, String> settings) {
        final AdminCall call = new AdminCall(
                "describing the deletion of topic " + topic,
                new AdminCommand(AdminOperation.DESCRIBE_DELETION.code(), 0, topic, settings, List.of()),
                ErrorCode.NONE,
                context.metadata(),
                context.clock().nanoTime() + context.requestTimeoutNs());
        try {
            final AdminReply reply = context.agent().ask(call);
            return new TopicDeletion(
                    reply.message().equals(AdminSettings.DELETED),
                    reply.results().size());
        } catch (TidemarkException e) {
            if (e.reason() == ErrorCode.INVALID_REQUEST || e.reason() == ErrorCode.AUTHORIZATION_FAILED) {
                return null;
            }
            throw e;
        }
    }
}
