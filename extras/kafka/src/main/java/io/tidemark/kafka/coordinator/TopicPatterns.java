package io.tidemark.kafka.coordinator;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.ClientSession;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;

/**
 * Evaluates the subscription patterns of one connection. RE2/J matches in a time that is linear in the sizes of the
 * name and the compiled pattern, and both are limited. A long list of topics is matched in slices.
 */
final class TopicPatterns implements ClientSession.State {
    private static final int LENGTH_MAX = 4096;
    private static final int EXPANDED_LENGTH_MAX = 100_000;
    private static final int INSTRUCTIONS_MAX = 5000;
    private static final long SLICE_NS = 1_000_000;
    private static final long PAUSE_MS = 1;

    /** RE2/J loops forever when it ignores the case of certain letters, which no topic name has. */
    private static final Pattern NOT_ASCII = Pattern.compile("[^\\x00-\\x7f]|\\\\x\\{");

    private final BrokerView broker;
    private final RecentTopics recent;
    private final ClientSession session;
    /** The member whose pattern was evaluated last. A client repeats its pattern after a failed heartbeat. */
    private String memberId = "";

    private long topicsHash;

    private TopicPatterns(BrokerView broker, RecentTopics recent, ClientSession session) {
        this.broker = broker;
        this.recent = recent;
        this.session = session;
    }

    static TopicPatterns of(BrokerView broker, RecentTopics recent, ClientSession session) {
        return session.state(TopicPatterns.class, () -> new TopicPatterns(broker, recent, session));
    }

    /** Throws {@link PatternSyntaxException} if the pattern is invalid or too large. */
    static Pattern compile(String text) {
        if (text.length() > LENGTH_MAX || NOT_ASCII.matcher(text).find()) {
            throw new PatternSyntaxException("use at most " + LENGTH_MAX + " characters, and only ASCII");
        }
        Pattern pattern = ExpandedLength.of(text) > EXPANDED_LENGTH_MAX ? null : Pattern.compile(text);
        if (pattern == null || pattern.programSize() > INSTRUCTIONS_MAX) {
            throw new PatternSyntaxException(
                    "the pattern is too large; use fewer groups, and * or + in place of counts");
        }
        return pattern;
    }

    /** Returns whether the member's matches still hold, because neither the topics nor its rights have changed. */
    boolean isCurrent(String member) {
        return member.equals(memberId) && hash(visibleTopics()) == topicsHash;
    }

    void match(String member, Pattern pattern, Consumer<List<String>> onMatched) {
        List<TopicState> topics = visibleTopics();
        memberId = member;
        topicsHash = hash(topics);
        matchSlice(pattern, topics.iterator(), new ArrayList<>(), onMatched);
    }

    private void matchSlice(
            Pattern pattern, Iterator<TopicState> rest, List<String> found, Consumer<List<String>> onMatched) {
        long startNs = broker.nowNs();
        while (rest.hasNext()) {
            String name = rest.next().name();
            if (pattern.matches(name)) {
                found.add(name);
            }
            if (broker.nowNs() - startNs > SLICE_NS) {
                session.schedule(PAUSE_MS, () -> matchSlice(pattern, rest, found, onMatched));
                return;
            }
        }
        onMatched.accept(found);
    }

    private List<TopicState> visibleTopics() {
        return recent.get().stream()
                .filter(topic -> !topic.isInternal() && session.may(Right.DESCRIBE, ResourceType.TOPIC, topic.name()))
                .toList();
    }

    /** Topic ids are random, so their sum identifies the set. */
    private static long hash(List<TopicState> topics) {
        return topics.stream()
                .mapToLong(topic -> topic.topicId().getLeastSignificantBits())
                .sum();
    }

    @Override
    public void close() {}
}
