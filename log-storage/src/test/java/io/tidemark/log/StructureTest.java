package io.tidemark.log;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noFields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.Slice;
import io.tidemark.log.state.CleanerProgress;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogSettings;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.state.RemoteRange;
import io.tidemark.log.write.ActiveSegment;
import io.tidemark.testing.StructureRules;
import io.tidemark.testing.StructureRules.MainClasses;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Holds the module's layers, and who may change the state of a log. */
@AnalyzeClasses(locations = MainClasses.class, importOptions = MainClasses.class)
@ArchTag("slow")
class StructureTest {
    private static final String ROOT = "io.tidemark.log.";

    /** From the top. A class uses only its own line and lower ones. */
    private static final List<String> LAYERS = List.of(
            "queues",
            "queue",
            "handles",
            "replica",
            "backup",
            "store",
            "archive",
            "core",
            "clean",
            "write tail",
            "read",
            "state",
            "readonly",
            "origin",
            "recovery integrity runtime",
            "archive.remote",
            "archive.upload",
            "checkpoint",
            "segment",
            "layout",
            "values io format codec thread retention setting replica.shared",
            "memory");

    private static final Set<String> QUEUES = Set.of("LogQueue", "RelayBuilder");

    /** The other classes of the API package are values. */
    private static final Set<String> HANDLES = Set.of(
            "Log",
            "LogStore",
            "ReadOnlyLog",
            "LogTail",
            "ReadOnlyTail",
            "TailLoop",
            "ReverseCursor",
            "LogSlice",
            "LogPositions",
            "StoreLife",
            "StandaloneLogs",
            "RemoteLog",
            "ArchiveAdmin",
            "LogRestore",
            "ByteMeter",
            "LogRuntime");

    /** The methods that change an owner's state, and the classes that may call them. */
    private static final Map<String, String> CALLERS = Map.ofEntries(
            Map.entry("FlushPoint.raise", "BackgroundFlush LogFlusher LogTruncation"),
            Map.entry("FlushPoint.lower", "LogTruncation"),
            Map.entry("FlushWaiters.truncating", "LogTruncation"),
            Map.entry("FlushWaiters.close", "OpenLog"),
            Map.entry("LogStatus.markClosed", "OpenLog"),
            Map.entry("LogSegments.publishEnd", "LogAppender"),
            Map.entry("LogSegments.startEpoch", "LogAppender"),
            Map.entry("LogSegments.truncateEpochs", "LogAppender LogTruncation"),
            Map.entry("LogSegments.clearEpochs", "LogTruncation"),
            Map.entry("LogSegments.roll", "ActiveSegment"),
            Map.entry("LogSegments.beginTruncation", "LogTruncation"),
            Map.entry("LogSegments.finishTruncation", "LogTruncation"),
            Map.entry("LogSegments.advanceStart", "LogRetention"),
            Map.entry("LogSegments.replaceSegments", "SegmentSwap"),
            Map.entry("LogSettings.reconfigure", "StoredSettings"),
            Map.entry("LogSettings.changeRetention", "LogStore"),
            Map.entry("CleanerProgress.load", "LogLoader"),
            Map.entry("CleanerProgress.store", "CompactionPass LogCleaner"),
            Map.entry("CleanerProgress.storeRemovedBelow", "CompactionPass LogCleaner"),
            Map.entry("CleanerProgress.resetAbove", "LogTruncation"),
            Map.entry("CleanerProgress.limitTombstoneRemoval", "ReplicaLog"),
            Map.entry("CleanerProgress.raiseRemovedBelow", "ReplicaLog"),
            Map.entry("RemoteRange.attach", "ArchiveOwnership"),
            Map.entry("RemoteRange.confirm", "UploadRounds"),
            Map.entry("RemoteRange.checked", "UploadRounds"),
            Map.entry("RemoteRange.fence", "ArchiveOwnership"),
            Map.entry("RemoteRange.update", "ArchiveOwnership CatchUp"),
            Map.entry("RemoteRange.deleteBelow", "LogRetention"),
            Map.entry("RemoteRange.limitTruncation", "UploadRounds UploadSource"),
            Map.entry("ActiveSegment.writerFor", "LogAppender"),
            Map.entry("ActiveSegment.abandonWriter", "LogTruncation"));

    private static final DescribedPredicate<JavaClass> OWNERS = JavaClass.Predicates.belongToAnyOf(
            LogStatus.class,
            LogSegments.class,
            FlushPoint.class,
            LogSettings.class,
            CleanerProgress.class,
            RemoteRange.class,
            ActiveSegment.class);

    private static final DescribedPredicate<Slice> INSIDE_IO = DescribedPredicate.describe(
            "are parts of io", slice -> slice.getNamePart(1).startsWith("io."));

    @ArchTest
    static final ArchRule NO_PACKAGE_CYCLES_WITHIN_A_LAYER = slices().matching("io.tidemark.log.(**)")
            .that(not(INSIDE_IO))
            .should()
            .beFreeOfCycles();

    /** The failure is public because a thread without stack cannot call a method. */
    @ArchTest
    static final ArchRule OWNERS_HAVE_PRIVATE_FIELDS = fields().that()
            .areDeclaredInClassesThat(OWNERS)
            .and()
            .areNotStatic()
            .and()
            .doNotHaveFullName(LogStatus.class.getName() + ".failure")
            .should()
            .bePrivate();

    @ArchTest
    static final ArchRule OWNERS_HAVE_NO_SETTERS =
            noMethods().that().areDeclaredInClassesThat(OWNERS).should().haveNameMatching("set[A-Z].*");

    @ArchTest
    static final ArchRule ONLY_COMPOSERS_KEEP_ALL_OWNERS = noFields()
            .that()
            .areDeclaredInClassesThat()
            .haveNameNotMatching(".*[.](OpenLog|LogCleaner)")
            .should()
            .haveRawType(LogOwners.class);

    @ArchTest
    static final ArchRule ONLY_THE_API_AND_ONE_FACTORY_KNOW_THE_UPLOADER = noClasses()
            .that()
            .resideOutsideOfPackages("io.tidemark.log", "io.tidemark.log.archive")
            .and()
            .haveNameNotMatching(".*[.]ArchiveOpening.*")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.tidemark.log.archive");

    @ArchTest
    static void shouldUseOnlyLowerLayers(JavaClasses classes) {
        final List<String> upward = new ArrayList<>();
        StructureRules.uses(classes)
                .forEach((user, used) -> used.stream()
                        .filter(other -> layerOf(other) < layerOf(user))
                        .forEach(other -> upward.add(user + " -> " + other)));
        assertEquals(List.of(), upward);
    }

    @ArchTest
    static void shouldChangeStateOnlyFromTheListedClasses(JavaClasses classes) {
        final Map<String, Set<String>> found = new TreeMap<>();
        classes.forEach(type -> type.getCodeUnitAccessesFromSelf().forEach(call -> {
            final String method = call.getTargetOwner().getSimpleName() + "." + call.getName();
            if (CALLERS.containsKey(method) && !call.getTargetOwner().equals(type)) {
                found.computeIfAbsent(method, name -> new TreeSet<>()).add(type.getSimpleName());
            }
        }));
        CALLERS.forEach((method, callers) -> assertEquals(Set.of(callers.split(" ")), found.get(method), method));
    }

    private static int layerOf(String className) {
        final String name = className.substring(ROOT.length());
        final String part = name.contains(".")
                ? name.substring(0, name.matches("(archive|replica)[.].*") ? name.lastIndexOf('.') : name.indexOf('.'))
                : QUEUES.contains(name) ? "queues" : HANDLES.contains(name) ? "handles" : "values";
        for (int i = 0; i < LAYERS.size(); i++) {
            if (List.of(LAYERS.get(i).split(" ")).contains(part)) {
                return i;
            }
        }
        throw new AssertionError("add the package to the layers: " + name);
    }
}
