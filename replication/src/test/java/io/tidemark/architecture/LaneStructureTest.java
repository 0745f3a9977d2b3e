package io.tidemark.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaFieldAccess;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.tidemark.testing.StructureRules;
import io.tidemark.wire.KafkaAppend;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Holds the lane's layers, and who may change each part of an event or a partition. */
@AnalyzeClasses(packages = "io.tidemark.pipeline", importOptions = ImportOption.DoNotIncludeTests.class)
@ArchTag("slow")
class LaneStructureTest {
    private static final String ROOT = "io.tidemark.pipeline.";

    /** From the top. A package uses only itself and those on lower lines. */
    private static final List<String> LAYERS =
            List.of("lane", "request append progress completion", "context", "ring", "event", "state", "connection");

    /** The classes, or the packages, that may call the methods that change a part. */
    private static final Map<String, String> WRITERS = Map.ofEntries(
            Map.entry("event.ProduceRequest", "request.RequestDispatcher Lane"),
            Map.entry("event.ReadRequest", "request.RequestDispatcher"),
            Map.entry("event.OffsetsRequest", "request.RequestDispatcher progress.TimeLookup"),
            Map.entry("event.FetchReply", "ReplicaEvents"),
            Map.entry("event.Command", "ring.LaneProxy request.Handshakes context.LaneFaults"),
            Map.entry("event.AppendResult", "append"),
            Map.entry("event.StateChange", "append"),
            Map.entry("event.OffsetsResult", "progress"),
            Map.entry("state.AppendState", "append"),
            Map.entry("state.ProgressState", "progress"),
            Map.entry("state.PendingReplies", "completion progress.ProgressStage"),
            Map.entry("state.FaultState", "context.LaneFaults ReplicaEvents"));

    @ArchTest
    static final ArchRule MUTABLE_FIELDS_ARE_PRIVATE =
            fields().that().areNotFinal().should().bePrivate();

    @ArchTest
    static final ArchRule ONE_CLASS_DECODES_THE_ORIGIN = noClasses()
            .that()
            .doNotHaveSimpleName("ProduceRequest")
            .should()
            .dependOnClassesThat()
            .belongToAnyOf(KafkaAppend.class);

    @ArchTest
    static void shouldUseOnlyLowerLayers(JavaClasses classes) {
        List<String> wrong = new ArrayList<>();
        StructureRules.uses(classes)
                .forEach((user, used) -> used.stream()
                        .filter(other -> !packageOf(other).equals(packageOf(user)) && layerOf(other) <= layerOf(user))
                        .forEach(other -> wrong.add(user + " -> " + other)));
        assertEquals(List.of(), wrong);
    }

    @ArchTest
    static void shouldChangeEachPartOnlyFromItsWriters(JavaClasses classes) {
        Map<String, Set<String>> expected = new TreeMap<>();
        Map<String, Set<String>> found = new TreeMap<>();
        WRITERS.forEach((part, writers) -> {
            expected.put(part, new TreeSet<>(List.of(writers.split(" "))));
            found.put(
                    part,
                    classes.get(ROOT + part).getMethods().stream()
                            .filter(LaneStructureTest::changesItsObject)
                            .flatMap(method -> method.getAccessesToSelf().stream())
                            .map(call -> nameOf(call.getOriginOwner()))
                            // The event clears its parts.
                            .filter(caller -> !caller.equals(part) && !caller.equals("event.ReplicationEvent"))
                            .map(caller -> expected.get(part).contains(packageOf(ROOT + caller))
                                    ? packageOf(ROOT + caller)
                                    : caller)
                            .collect(Collectors.toCollection(TreeSet::new)));
        });
        assertEquals(expected, found);
        for (String whole : List.of("event.ReplicationEvent", "state.LanePartition")) {
            classes.get(ROOT + whole).getFields().stream()
                    .filter(field -> field.getModifiers().contains(JavaModifier.FINAL)
                            && field.getRawType().getName().startsWith(ROOT)
                            && !field.getRawType().isRecord())
                    .forEach(part -> assertTrue(
                            WRITERS.containsKey(nameOf(part.getRawType())),
                            "list the writers of " + part.getFullName()));
        }
    }

    private static boolean changesItsObject(JavaCodeUnit method) {
        return method.getRawReturnType().isEquivalentTo(void.class)
                || method.getFieldAccesses().stream()
                        .anyMatch(access -> access.getAccessType() == JavaFieldAccess.AccessType.SET);
    }

    private static String nameOf(JavaClass type) {
        return type.getName().substring(ROOT.length()).replaceFirst("[$].*", "");
    }

    private static String packageOf(String className) {
        int end = className.lastIndexOf('.');
        return end < ROOT.length() ? "lane" : className.substring(ROOT.length(), end);
    }

    private static int layerOf(String className) {
        return IntStream.range(0, LAYERS.size())
                .filter(i -> List.of(LAYERS.get(i).split(" ")).contains(packageOf(className)))
                .findFirst()
                .orElseThrow(() -> new AssertionError("add the package to the layers: " + className));
    }
}
