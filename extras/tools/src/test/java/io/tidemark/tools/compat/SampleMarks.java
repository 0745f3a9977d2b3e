package io.tidemark.tools.compat;

import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.RebalanceMark;
import io.tidemark.wire.ReplicaNotice;
import io.tidemark.wire.ReplicaNotice.Kind;
import io.tidemark.wire.sbe.DescribeBrokerReplyEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The frames in {@code marks.txt}, whose fields have texts with a meaning that random frames do not show: the marks of
 * a subscription and of a group's description, and a broker's notices about replicas.
 */
final class SampleMarks {
    static final List<RebalanceMark> SUBSCRIPTIONS = List.of(RebalanceMark.NONE, RebalanceMark.INCREMENTAL);
    static final List<ReplicaNotice> NOTICES = List.of(
            new ReplicaNotice(Kind.CORRUPT, 1, "orders", 0, 10, 20),
            new ReplicaNotice(Kind.FAILED, 1, "mail.eu-1", 1, 30, 30),
            new ReplicaNotice(Kind.EVICTED, 1, "orders", 2, 40, 50));

    private SampleMarks() {}

    /** Returns a join for each subscription, a description of an incremental group, and the counters of the notices. */
    static List<String> frames() {
        List<String> frames = new ArrayList<>();
        SUBSCRIPTIONS.forEach(mark -> frames.add(SampleFrames.frame(join(mark))));
        frames.add(description());
        frames.add(notices());
        return frames;
    }

    static GroupRequest join(RebalanceMark mark) {
        byte[] subscription = ConsumerProtocol.encodeSubscription(List.of("orders"), 7, mark);
        List<GroupRequest.Entry> protocols = List.of(new GroupRequest.Entry("range", subscription));
        return new GroupRequest.Join("billing", "member-1", "host-1", "shop", 45_000, 300_000, "consumer", protocols);
    }

    /** The group has a leader, so only the mark shows that the coordinator assigns. */
    private static String description() {
        GroupReply.Summary group = new GroupReply.Summary("billing", "Stable", 3, "consumer", "range", "member-1");
        MessageWriter writer = new MessageWriter();
        GroupCodec.encode(
                writer, 1, GroupReply.OK.withGroups(List.of(group), List.of()).withMemberDetails());
        return SampleFrames.frame(writer, "");
    }

    private static String notices() {
        Map<String, Long> counters = new TreeMap<>();
        NOTICES.forEach(notice -> notice.addTo(counters));
        MessageWriter writer = new MessageWriter();
        DescribeBrokerReplyEncoder reply =
                writer.describeBrokerReply().correlationId(1).brokerId(1);
        DescribeBrokerReplyEncoder.CountersEncoder entries = reply.countersCount(counters.size());
        counters.forEach((name, value) -> entries.next().value(value).name(name));
        reply.ensembleMembers("");
        return SampleFrames.frame(writer, "");
    }
}
