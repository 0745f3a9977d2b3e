package io.tidemark.jmh.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.jmh.cluster.CompilerShare;
import io.tidemark.jmh.cluster.Load;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CompareTest {
    @TempDir
    Path root;

    private static Result result(String id, Row.Kind kind, Double... samples) {
        return new Result(
                new Row.Heading(id, "Some work", "a < b", "ms", kind, 2.0),
                List.of(
                        new Result.Series("Tidemark", List.of(samples), samples.length == 0 ? "crashed" : null, 0),
                        new Result.Series("Peer", List.of(4.0, 8.0, 6.0), null, 0)));
    }

    private Report saved(String machine, Result... rows) throws IOException {
        new Report("2026-01-01", "commit", "quick", machine, "peers", List.of(rows)).write(root.resolve("saved.json"));
        return Report.read(root.resolve("saved.json"));
    }

    @Test
    void theKindDecidesTheDirectionOfRatioAndTarget() {
        assertEquals("3 × (2 to 4)", result("a", Row.Kind.TIME, 1.0, 2.0, 3.0).summaryText());
        assertEquals("≥ 2 ×, met", result("a", Row.Kind.TIME, 1.0, 2.0, 3.0).targetText());
        assertEquals(
                "0.333 × (0.25 to 0.5)",
                result("a", Row.Kind.RATE, 1.0, 2.0, 3.0).summaryText());
        assertEquals("≥ 2 ×, missed", result("a", Row.Kind.RATE, 1.0, 2.0, 3.0).targetText());
    }

    @Test
    void slowRoundsEndAfterThreeSamplesAndFastOnesAfterFive() {
        assertTrue(Effort.FULL.needsRound(2, Long.MAX_VALUE));
        assertFalse(Effort.FULL.needsRound(3, Long.MAX_VALUE));
        assertTrue(Effort.FULL.needsRound(4, 0));
        assertFalse(Effort.FULL.needsRound(5, 0));
    }

    @Test
    void theRowsOfTheReadmeHaveThreeRoundsAndTwoDigits() {
        assertEquals(
                List.of(1, 1, 3, 3),
                Stream.of(Effort.QUICK, Effort.SHORT, Effort.BRIEF, Effort.FULL)
                        .map(Effort::readmeRounds)
                        .toList());
        List<Row> rows = Rows.select(List.of()).stream()
                .filter(row -> Rows.isInReadme(row.heading()))
                .toList();
        assertEquals(Rows.IN_README.size(), rows.size());
        for (Row row : Rows.against(new Build("v1", ""), rows)) {
            assertTrue(
                    row.figures().stream().allMatch(figure -> figure.source() instanceof Source.Cluster),
                    "only the clusters' rounds know these rows");
            assertEquals(
                    "0.33 × (0.25 to 0.5)",
                    result(row.heading().id(), Row.Kind.RATE, 1.0, 2.0, 3.0).summaryText());
        }
    }

    @Test
    void theFirstFailoverHasItsOwnRow() {
        List<Row> rows = Rows.select(List.of("failover-etcd"));
        Source source = rows.get(0).figures().get(0).source();
        Samples samples = new Samples();
        samples.add(source, Map.of(ClusterRounds.FIRST_FAILOVER, 900.0));
        samples.add(source, Map.of("ms", 100.0));
        assertEquals(
                List.of("900 ms", "100 ms"),
                rows.stream().map(row -> samples.result(row).figureText(0)).toList());
    }

    @Test
    void stolenTimeIsAShareOfAllTimesButThoseOfGuests() {
        StolenTime before = StolenTime.parse("cpu  100 0 100 100 0 0 0 100 7 7");
        assertEquals(25, StolenTime.parse("cpu  130 0 110 135 0 0 0 125 37 7").percentSince(before));
    }

    @Test
    void aFigureIsMarkedIfTheCompilersWereBusyInMostOfItsSamples() {
        Row row = Rows.select(List.of("produce")).get(0);
        Samples samples = new Samples();
        for (double percent : List.of(1.0, 4.0, 30.0)) {
            samples.add(row.figures().get(0).source(), Map.of("rate", 2.0, CompilerShare.METRIC, percent));
            samples.add(row.figures().get(1).source(), Map.of("rate", 1.0, CompilerShare.METRIC, percent + 1));
        }
        assertEquals("2 records/s", samples.result(row).figureText(0));
        assertEquals("1 records/s †", samples.result(row).figureText(1));
    }

    private static boolean isSteady(double compilerPercent, double... rates) {
        WarmUp warmUp = new WarmUp();
        for (double rate : rates) {
            warmUp.add(Map.of("rate", rate, CompilerShare.METRIC, compilerPercent));
        }
        return warmUp.isSteady();
    }

    @Test
    void aWarmUpNeedsIdleCompilersAndASteadyRate() {
        assertTrue(isSteady(4, 10, 100, 100, 100, 105, 50, 109));
        assertFalse(isSteady(5, 100, 100, 100, 100, 100, 100));
        assertFalse(isSteady(0, 100, 100, 100, 100, 100));
        assertFalse(isSteady(0, 100, 105, 110, 115, 120, 125));
        assertFalse(isSteady(0, 100, 100, 100, 80, 80, 80));
    }

    @Test
    void thePageShowsNoRatioThatTheWarmUpFlatters() throws IOException {
        assertEquals("| a < b | 1 ms | Peer: 4 ms † | None, because only Tidemark was warm |", rowWithCompilers(0, 5));
        assertEquals("| a < b | 1 ms | Peer: 4 ms † | 4 × (one sample) |", rowWithCompilers(4, 6));
        assertEquals("| a < b | 1 ms † | Peer: 4 ms | 4 × (one sample) |", rowWithCompilers(30, 0));
        assertEquals("| a < b | 1 ms † | Peer: 4 ms † | 4 × (one sample) |", rowWithCompilers(5, 30));
    }

    private String rowWithCompilers(double ownPercent, double peerPercent) throws IOException {
        Path page = page();
        List<Result.Series> series = List.of(
                new Result.Series("Tidemark", List.of(1.0), null, ownPercent),
                new Result.Series("Peer", List.of(4.0), null, peerPercent));
        Page.insert(
                page, headings("a"), saved("laptop", new Result(headings("a").get(0), series)));
        return Files.readAllLines(page).stream()
                .filter(line -> line.startsWith("| a < b"))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void theChartRepeatsTheCaptionOfATable() {
        String table = "\n\n**For `other` settings.**\n\n| a | 1 ms | Peer: 4 ms | 4 × (3 to 5) |\n";
        String chart = Chart.of(Page.begin("Some work") + table + Page.END);
        assertTrue(chart.contains(">SOME WORK – For other settings<"), chart);
    }

    @Test
    void onlyARowThatSaysSoLetsTidemarkSkipTheFsync() {
        for (Row row : Rows.select(List.of())) {
            if (row.figures().get(0).source() instanceof Source.Cluster own) {
                assertEquals(
                        row.heading().section().endsWith("without fsync"),
                        own.load().option() == Load.Option.REPLICATED,
                        row.heading().id());
            }
        }
    }

    @Test
    void aReleaseRunsEachOfTidemarksFiguresOnceWithItsOwnLibrary() throws IOException {
        assertThrows(IllegalArgumentException.class, () -> Build.release(root, "v1"));
        Path jar =
                Files.createFile(Files.createDirectory(root.resolve("releases")).resolve("v1.jar"));
        Build release = Build.release(root, "v1");
        List<Row> rows = Rows.against(release, Rows.select(List.of("seek")));
        assertEquals(
                List.of("seek", "seek@v1", "seek-reopened"),
                rows.stream().map(row -> row.heading().id()).toList());
        assertEquals(
                rows.get(0).figures().get(0).source().of(release),
                rows.get(1).figures().get(1).source());
        assertTrue(
                release.classPath().startsWith(root.resolve("classes") + File.pathSeparator + jar),
                release.classPath());
    }

    private Path page() throws IOException {
        return Files.writeString(
                root.resolve("page.md"),
                String.join(
                        "\n",
                        "before",
                        Page.begin(Page.MACHINE),
                        "Machine: machine. Peers: peers.",
                        Page.END,
                        Page.begin("Some work"),
                        "stale",
                        Page.END,
                        Page.begin("Other work"),
                        "kept",
                        Page.END,
                        "after"));
    }

    private static List<Row.Heading> headings(String... ids) {
        return Stream.concat(
                        Stream.of(ids).map(id -> result(id, Row.Kind.TIME).heading()),
                        Stream.of(new Row.Heading("other", "Other work", "other", "ms", Row.Kind.TIME, null)))
                .toList();
    }

    @Test
    @Tag("slow")
    void laterResultsReplaceRowsUnlessTheyFailedAndOtherSectionsStay() throws Exception {
        Path page = page();
        Report first = saved("machine", result("a", Row.Kind.TIME, 1.0), result("b", Row.Kind.TIME, 2.0));
        Report second = saved(
                "machine",
                result("a", Row.Kind.TIME, 12.0),
                result("b", Row.Kind.TIME),
                result("c", Row.Kind.TIME),
                result("d", Row.Kind.TIME, 3.0));
        Page.rewrite(page, headings("a", "b", "c", "d"), List.of(first, second));
        String text = Files.readString(page);
        assertTrue(text.startsWith("before\n") && text.endsWith("\nkept\n" + Page.END + "\nafter"), text);
        assertFalse(text.contains("stale") || text.contains("missed"), text);
        for (String part : List.of(
                "| a < b | 12 ms | Peer: 6 ms | 0.5 × (one sample), **slower** |",
                "| a < b | 2 ms | Peer: 6 ms | 3 × (one sample) |",
                "| a < b | failed",
                "`--quick`")) {
            assertTrue(text.contains(part), text);
        }
        var chart = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(root.resolve(Page.CHART).toFile());
        assertTrue(chart.getDocumentElement().getTextContent().contains("a < b vs Peer"));
    }

    @Test
    void rejectsPartOfASectionAndASecondMachine() throws Exception {
        Path page = page();
        String before = Files.readString(page);
        Report part = saved("machine", result("a", Row.Kind.TIME, 1.0));
        Report elsewhere = saved("laptop", result("a", Row.Kind.TIME, 1.0));
        assertTrue(assertThrows(IOException.class, () -> Page.rewrite(page, headings("a", "b"), List.of(part)))
                .getMessage()
                .contains("missing=b"));
        assertTrue(assertThrows(IOException.class, () -> Page.rewrite(page, headings("a"), List.of(elsewhere)))
                .getMessage()
                .contains("laptop"));
        assertEquals(before, Files.readString(page));
    }

    @Test
    void anInsertedSectionNamesItsMachineAndShowsTheRelease() throws IOException {
        Path page = page();
        Report report = saved("laptop", result("a", Row.Kind.TIME, 1.0), result("a@v1", Row.Kind.TIME, 2.0));
        assertThrows(IOException.class, () -> Page.insert(page, headings("a", "b"), report));
        Page.insert(page, headings("a"), report);
        String text = Files.readString(page);
        for (String part : List.of("Machine: machine.", "| 1 ms |", "| 2 ms |", "quick run on laptop.", "kept")) {
            assertTrue(text.contains(part), text);
        }
    }

    @Test
    void thePublishedPageShowsEveryRow() throws IOException {
        String text = Files.readString(Path.of("../docs/reference/performance.md"));
        assertEquals(Chart.of(text), Files.readString(Path.of("../docs/reference", Page.CHART)));
        for (Row row : Rows.select(List.of())) {
            int begin = text.indexOf(Page.begin(row.heading().section()));
            assertTrue(begin >= 0, row.heading().section());
            String table = text.substring(text.indexOf('\n', begin), text.indexOf(Page.END, begin));
            // A new section is empty until it is measured.
            assertTrue(
                    table.isBlank()
                            || table.contains("| " + row.heading().title() + " |")
                            || table.contains("*" + row.heading().title() + "*"),
                    row.heading().id());
        }
    }

    @Test
    void failuresAreRecordedAndTheRunContinues() throws Exception {
        Row againstKafka = Rows.select(List.of("produce")).get(0);
        Row unresolvedPeer =
                new Row(againstKafka.heading(), againstKafka.figures().subList(1, 2));
        Row againstJraft = Rows.select(List.of("fsynced")).get(0);
        Row next = new Row(againstJraft.heading(), againstJraft.figures().subList(1, 2));
        List<List<Result>> sections = new ArrayList<>();
        Compare.measure(List.of(unresolvedPeer, next), Effort.FULL, Duration.ZERO, root, sections::add);
        assertEquals(List.of(1, 1), sections.stream().map(List::size).toList());
        List<Result> rows = sections.stream().flatMap(List::stream).toList();
        assertTrue(rows.get(0).series().get(0).failure().contains("kafka.classpath"));
        assertTrue(rows.get(1).series().get(0).failure().contains("jraft.classpath"));
    }

    @Test
    void aRunChecksThePageFirstAndRemovesTheFiguresOfAnotherMachine() throws Exception {
        Path page = page();
        String before = Files.readString(page);
        List<Row.Heading> all = headings("a", "b");
        Page.prepare(page, all, all, saved("machine"));
        assertThrows(IOException.class, () -> Page.prepare(page, all, all.subList(0, 1), saved("machine")));
        assertThrows(IOException.class, () -> Page.prepare(page, all, all.subList(0, 2), saved("laptop")));
        assertEquals(before, Files.readString(page));

        Page.prepare(page, all, all, saved("laptop"));
        Report firstSection = saved("laptop", result("a", Row.Kind.TIME, 1.0), result("b", Row.Kind.TIME, 2.0));
        Page.rewrite(page, all, List.of(firstSection));
        String text = Files.readString(page);
        assertTrue(text.contains("Machine: laptop.") && text.contains("| a < b | 2 ms |"), text);
        assertFalse(text.contains("stale") || text.contains("kept"), text);
    }

    @Test
    void rejectsUnknownRowsAndForeignFiles() throws IOException {
        assertThrows(IllegalArgumentException.class, () -> Compare.run(root, "--rows", "scan,nothing"));
        String foreign = Files.writeString(root.resolve("other.json"), "{}").toString();
        assertThrows(IOException.class, () -> Compare.run(root, "--page", foreign));
    }
}
