package io.tidemark.controller;

import io.tidemark.metadata.image.TopicState;
import java.util.List;

/** The result of a {@link ControllerRequest}. Messages are shown to the user. */
public sealed interface AdminResult {
    /** The change is stored and is being sent to the brokers. */
    record Done(TopicState topic) implements AdminResult {}

    /** The change is stored, but some brokers did not acknowledge it in time. */
    record Unanswered(TopicState topic, String message) implements AdminResult {}

    /** A topic of this name exists; nothing was changed. */
    record Exists(String message) implements AdminResult {}

    /** The cluster is already in the requested state. */
    record NoChange(String message) implements AdminResult {}

    /** There is no topic of this name; nothing was changed. */
    record Unknown(String message) implements AdminResult {}

    /**
     * Nothing was changed, and a retry fails until the request or the cluster changes.
     *
     * @param lacksBrokers whether the request is valid but needs brokers that are not running
     */
    record Rejected(String message, boolean lacksBrokers) implements AdminResult {
        public Rejected(String message) {
            this(message, false);
        }
    }

    /** Another change of the topic is in progress. Nothing was changed; the request can be retried. */
    record Busy(String message) implements AdminResult {}

    /** The brokers that are being drained, and the retired ones that are still registered. */
    record Drains(List<Integer> draining, List<Integer> retired) implements AdminResult {}

    /** Results ordered by topic and partition. A request for all partitions omits those that needed no change. */
    record Partitions(List<PartitionResult> results) implements AdminResult {}
}
