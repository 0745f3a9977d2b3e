package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.FuzzTarget.Until;
import io.tidemark.broker.SampleRequests.Sample;
import io.tidemark.client.internal.agent.MetadataReplyAccess;
import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.FrameDescriptor;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.Role;
import io.tidemark.wire.WireFormatException;
import io.tidemark.wire.sbe.AdminReplyDecoder;
import io.tidemark.wire.sbe.MetadataReplyDecoder;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.agrona.MutableDirectBuffer;
import org.agrona.sbe.MessageDecoderFlyweight;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Mutated frames may be rejected or served, but never fail a broker or a decoder. */
@Tag("slow")
class WireFuzzTest {
    private static final long SEED = Long.getLong("tidemark.wire.seed", 1);
    private static final int SEEDS = Integer.getInteger("tidemark.wire.seeds", 1);
    private static final int MUTATIONS = 80;
    private static final int ALLOCATION_MAX = 32 << 20;

    private final MessageReader reader = new MessageReader();
    private FuzzTarget target;
    private SampleRequests samples;

    static LongStream seeds() {
        return LongStream.range(SEED, SEED + SEEDS);
    }

    @BeforeEach
    void start(@TempDir Path root) {
        target = new FuzzTarget(root);
        samples = target.samples;
    }

    @AfterEach
    void stop() {
        target.close();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    void shouldSurviveMutatedRequests(long seed) {
        System.out.println("replay with -Dtidemark.wire.seed=" + seed);
        FrameMutator mutator = new FrameMutator(seed);
        for (Sample sample : samples.all()) {
            for (Role role : Role.values()) {
                if (role != Role.CONTROLLER || sample.role() != role) {
                    fuzz(mutator, sample, role);
                }
            }
        }
        for (Role role : Role.values()) {
            for (int i = 0; i < MUTATIONS; i++) {
                send(
                        Until.HANDLED,
                        mutate(mutator, samples.hello(role)),
                        samples.fetch(0).frame());
            }
        }
        target.assertServing();

        // Last, because a broker obeys any well-formed update, including one that takes its partitions away.
        for (int i = 0; i < 5 * MUTATIONS; i++) {
            send(Until.HANDLED, samples.hello(Role.CONTROLLER).frame(), mutate(mutator, samples.nextUpdate()));
        }
        assertTrue(send(Until.HANDLED, samples.hello(Role.CLIENT).frame()));
    }

    private void fuzz(FrameMutator mutator, Sample sample, Role role) {
        byte[] hello = samples.hello(role).frame();
        // An incremental fetch needs a session.
        byte[] first = role == Role.FOLLOWER ? samples.fetch(0).frame() : new byte[0];
        send(Until.HANDLED, hello, first, sample.frame());
        for (int i = 0; i < (role == sample.role() ? MUTATIONS : 4); i++) {
            send(Until.HANDLED, hello, first, mutate(mutator, sample));
        }
        send(Until.CLOSED, hello, mutator.mutateLengths(sample.frame()));
    }

    private static byte[] mutate(FrameMutator mutator, Sample sample) {
        return mutator.mutateContent(sample.header(), sample.payload());
    }

    private boolean send(Until until, byte[]... frames) {
        long before = target.allocatedBytes();
        try {
            boolean isOpen = target.exchange(until, frames);
            target.assertNotFailed();
            long allocated = target.allocatedBytes() - before;
            assertTrue(allocated < ALLOCATION_MAX, "allocated=" + allocated);
            return isOpen;
        } catch (IOException | AssertionError failure) {
            throw new AssertionError(
                    "last frames: "
                            + Arrays.stream(frames).map(WireFuzzTest::hex).toList(),
                    failure);
        }
    }

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, 1024));
    }

    // Small mutations cannot reach these sizes.
    @Test
    void shouldSurviveRequestsWhoseRepliesWouldBeHuge() throws IOException {
        byte[] hello = samples.hello(Role.CLIENT).frame();
        assertTrue(send(
                Until.REPLIED,
                hello,
                samples.metadata(Collections.nCopies(65_534, "orders")).frame()));
        assertTrue(target.replies.values().stream().allMatch(reply -> reply.length < 1 << 16));

        assertTrue(send(Until.REPLIED, hello, admin(AdminOperation.ELECT_PREFERRED, "x".repeat(1 << 16), 1000)));

        String huge = "x".repeat(FrameDescriptor.FRAME_LENGTH_MAX_DEFAULT - 48);
        target.exchange(Until.HANDLED, samples.hello(Role.CLIENT, huge).frame());
        target.exchange(Until.HANDLED, hello, samples.metadata(List.of(huge)).frame());
        target.exchange(Until.HANDLED, hello, admin(AdminOperation.DELETE_TOPIC, huge, 0));
        target.exchange(Until.REPLIED, hello, admin(AdminOperation.ELECT_PREFERRED, "x".repeat(249), 65_534));
        target.assertServing();
    }

    private byte[] admin(AdminOperation operation, String topic, int targets) {
        var all = Collections.nCopies(targets, new AdminCommand.Target("", 0, List.of()));
        return samples.admin(new AdminCommand(operation.code(), 100, topic, Map.of(), all))
                .frame();
    }

    @Test
    @Tag("slow")
    void shouldDecodeOrRejectMutationsOfEveryMessageType() throws ReflectiveOperationException {
        Map<Integer, byte[]> messages = new TreeMap<>();
        for (Sample sample : samples.all()) {
            messages.put(FrameDescriptor.templateId(Buffers.wrap(sample.header()), 0), sample.header());
            send(Until.REPLIED, samples.hello(sample.role()).frame(), sample.frame());
            // A login is valid only before the Hello.
            send(Until.CLOSED, sample.frame());
        }
        messages.putAll(target.replies);
        Map<Integer, Method> decoders = new TreeMap<>();
        for (Method method : MessageReader.class.getMethods()) {
            if (MessageDecoderFlyweight.class.isAssignableFrom(method.getReturnType())) {
                decoders.put(method.getReturnType().getField("TEMPLATE_ID").getInt(null), method);
            }
        }
        assertEquals(decoders.keySet(), messages.keySet(), "add each new request type to SampleRequests.all");

        FrameMutator mutator = new FrameMutator(SEED);
        decoders.forEach((id, decoder) -> {
            int accepted = 0;
            for (int i = 0; i < 1000 * SEEDS; i++) {
                accepted += decode(decoder, mutator.mutate(messages.getOrDefault(id, new byte[1]))) ? 1 : 0;
            }
            assertTrue(accepted > 0 && accepted < 1000 * SEEDS, decoder.getName() + ": accepted=" + accepted);
        });
    }

    private boolean decode(Method method, byte[] message) {
        MutableDirectBuffer buffer = Buffers.wrap(message);
        try {
            Object decoder = method.invoke(reader, buffer, 0, message.length);
            // The generated toString reads every field and group.
            assertTrue(decoder.toString().length() < 100 * message.length);
            if (decoder instanceof AdminReplyDecoder reply) {
                AdminReply.decode(reply);
            } else if (decoder instanceof MetadataReplyDecoder) {
                MetadataReplyAccess.decode(buffer);
            }
            return true;
        } catch (ReflectiveOperationException | RuntimeException failure) {
            Throwable cause = failure instanceof InvocationTargetException ? failure.getCause() : failure;
            if (cause instanceof WireFormatException) {
                return false;
            }
            throw new AssertionError("seed=" + SEED + ", " + method.getName() + "=" + hex(message), cause);
        }
    }
}
