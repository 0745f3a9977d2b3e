package io.tidemark.integration;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.FreePorts;
import io.tidemark.testing.OptionalProgram;
import io.tidemark.testing.TestDeadline;
import io.tidemark.tools.system.ChildProcess;
import io.tidemark.tools.system.ChildProcesses;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs docs/operations/kubernetes.md without Docker and Kubernetes. A pod is a process with its own directory and
 * loopback address, and a hosts file stands for DNS. {@code -Dtidemark.long=true} restarts all pods instead of one.
 */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
@Tag("long")
final class KubernetesIT {
    private static final Pattern EXEC = Pattern.compile("kubectl exec (?:-i )?tidemark-(\\d) -- ");

    private final ChildProcesses children = new ChildProcesses();
    private final Map<Integer, ChildProcess> pods = new TreeMap<>();
    private final Map<Integer, String> addresses = new TreeMap<>();
    private final Map<String, String> imageVariables = new LinkedHashMap<>();
    private String entryPoint = "";
    private String page = "";
    private int podsStarted;

    @TempDir
    Path root;

    @AfterEach
    void killPods() {
        children.destroy();
    }

    @Test
    void shouldStartAndRestartTheStatefulSet() throws Exception {
        OptionalProgram.require("curl", "install curl");
        OptionalProgram.require("openssl", "install openssl");
        Map<String, Integer> ports =
                Map.of("9092", FreePorts.next(), "8080", FreePorts.next(), "2181", FreePorts.range(3));
        page = Pattern.compile(String.join("|", ports.keySet()))
                .matcher(Files.readString(Path.of("../../docs/operations/kubernetes.md")))
                .replaceAll(port -> String.valueOf(ports.get(port.group())))
                .replaceAll("/(opt|tmp|etc|var/lib)/tidemark", Matcher.quoteReplacement(root.toString()) + "$0");
        assertEquals("Parallel", one("podManagementPolicy: (\\w+)\n"));
        assertEquals("true", one("publishNotReadyAddresses: (\\w+)\n"));
        StringBuilder output = new StringBuilder();
        for (String block : all("(?s)```sh\n(.*?)```", page)) {
            for (String line : block.lines().toList()) {
                output.append(follow(line));
            }
        }
        assertTrue(output.toString().lines().anyMatch("hello"::equals), output::toString);
        assertTrue(output.toString().contains("\"status\":\"READY\""), output::toString);
    }

    private String follow(String line) throws Exception {
        Matcher exec = EXEC.matcher(line);
        if (exec.find()) {
            return run(inPod(Integer.parseInt(exec.group(1)), List.of("bash", "-c", exec.replaceFirst(""))));
        }
        if (line.equals("docker build -t " + one("image: (\\S+)") + " .")) {
            buildImage();
            return "";
        }
        if (line.startsWith("openssl ") || line.startsWith("printf ")) {
            return run(List.of("bash", "-c", "cd \"$0\" && " + line, root.toString()));
        }
        if (line.startsWith("kubectl create secret generic " + one("secretName: (\\w+)") + " ")) {
            Path mount = Files.createDirectories(Path.of(one("name: key, mountPath: ([^}]+)}")));
            for (String file : all("--from-file=(\\S+)", line)) {
                Files.copy(root.resolve(file), mount.resolve(file));
            }
            return "";
        }
        switch (line) {
            case "kubectl apply -f tidemark.yaml" -> createPods();
            case "kubectl rollout status statefulset/tidemark" -> pods.keySet().forEach(this::awaitReady);
            case "kubectl rollout restart statefulset/tidemark" -> restartPods();
            default -> throw new AssertionError("this test cannot run a command of the page: " + line);
        }
        return "";
    }

    private void buildImage() throws Exception {
        Files.createDirectory(root.resolve("tmp"));
        Path context = Path.of("../../extras/tools/target").toAbsolutePath();
        String version = System.getProperty("tidemark.version");
        for (String line : one("(?s)```dockerfile\n(.*?)```").lines().toList()) {
            String[] words = line.split(" ", 2);
            switch (words[0]) {
                case "COPY" ->
                    run(List.of("bash", "-c", "cd \"$0\" && cp " + words[1].replace("*", version), context.toString()));
                case "RUN" -> run(List.of("sh", "-c", words[1]));
                case "ENV" -> {
                    String[] variable = words[1].split("=", 2);
                    imageVariables.put(variable[0], variable[1].replace("$PATH", System.getenv("PATH")));
                }
                case "ENTRYPOINT" -> entryPoint = words[1].replaceAll("[\\[\\]\"]", "");
                default -> assertTrue(words[0].matches("FROM|USER|#"), line);
            }
        }
    }

    /** The first pod runs before the names of the others resolve. */
    private void createPods() throws IOException {
        start(0);
        TestDeadline.await("the first pod to be live", () -> probe(0, "liveness") == 200);
        assertEquals(503, probe(0, "readiness"));
        for (int index = 1; index < Integer.parseInt(one("replicas: (\\d+)")); index++) {
            start(index);
        }
    }

    private void restartPods() throws Exception {
        int last = Boolean.getBoolean("tidemark.long") ? 0 : pods.size() - 1;
        for (int index = pods.size() - 1; index >= last; index--) {
            ChildProcess pod = pods.get(index);
            // The process is a wrapper shell, which would kill the JVM.
            ProcessHandle.of(pod.pid())
                    .orElseThrow()
                    .children()
                    .filter(child -> child.info().command().orElse("").endsWith("java"))
                    .forEach(ProcessHandle::destroy);
            pod.awaitLine("closed broker=", DEADLINE);
            assertTrue(pod.awaitEnd(DEADLINE), pod::tail);
            String other = "kubectl exec -i tidemark-" + (index + 1) % pods.size() + " -- tidemark ";
            follow("seq 10000 | " + other + "produce orders --command-config " + one("--config=(\\S+)"));

            start(index);
            awaitReady(index);
            String cluster = get(index, "/api/cluster");
            List<String> isrs = all("\"isr\":\\[([^]]*)]", cluster);
            assertFalse(isrs.isEmpty(), cluster);
            isrs.forEach(isr -> assertEquals(pods.size(), isr.split(",", -1).length, cluster));
        }
    }

    private void start(int index) throws IOException {
        addresses.put(index, "127.0.0." + (10 + podsStarted++));
        String domain = variables(index).get("DOMAIN");
        Path next = Files.writeString(
                root.resolve("hosts.next"),
                addresses.entrySet().stream()
                        .map(pod -> pod.getValue() + " tidemark-" + pod.getKey() + "." + domain + "\n")
                        .collect(Collectors.joining()));
        Files.move(next, root.resolve("hosts"), StandardCopyOption.ATOMIC_MOVE);
        List<String> command = new ArrayList<>(List.of(entryPoint));
        String volume = one("name: data, mountPath: ([^}]+)}");
        for (String argument : all(" +- (.+)", one("(?s) args:\n(.*?)\n +\\w+:\n"))) {
            command.add(expand(argument, variables(index)).replace(volume, volume + "-" + index));
        }
        String name = "tidemark-" + index;
        var program = new ChildProcess.Program(name, inPod(index, command), root.resolve(name + ".log"));
        pods.put(index, children.start(name, () -> ChildProcess.start(program)));
    }

    private Map<String, String> variables(int index) {
        Map<String, String> fields = Map.of(
                "metadata.labels['apps.kubernetes.io/pod-index']",
                Integer.toString(index),
                "metadata.namespace",
                "shop");
        Map<String, String> variables = new LinkedHashMap<>(imageVariables);
        Matcher variable =
                Pattern.compile("name: (\\w+), value(From)?: [^\"]*\"(.*)\"").matcher(page);
        while (variable.find()) {
            String value = variable.group(3);
            variables.put(variable.group(1), variable.group(2) == null ? expand(value, variables) : fields.get(value));
        }
        return variables;
    }

    private static String expand(String text, Map<String, String> variables) {
        return Pattern.compile("\\$\\((\\w+)\\)").matcher(text).replaceAll(name -> variables.get(name.group(1)));
    }

    private List<String> inPod(int index, List<String> command) throws IOException {
        Map<String, String> variables = variables(index);
        variables.merge(
                "TIDEMARK_OPTS",
                " -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Djdk.net.hosts.file=" + root.resolve("hosts"),
                String::concat);
        variables.put("JAVA_HOME", System.getProperty("java.home"));
        // curl does not read the hosts file.
        String curlOptions = "noproxy = \"*\"\nconnect-to = \"::" + addresses.get(index) + ":\"\n";
        Files.writeString(root.resolve(".curlrc"), curlOptions);
        variables.put("CURL_HOME", root.toString());
        List<String> line = new ArrayList<>(List.of("env"));
        variables.forEach((name, value) -> line.add(name + "=" + value));
        line.addAll(command);
        return line;
    }

    private void awaitReady(int index) {
        ChildProcess pod = pods.get(index);
        TestDeadline.await("pod " + index + " to be ready", () -> {
            assertTrue(pod.isAlive(), pod::tail);
            return probe(index, "readiness") == 200;
        });
        assertEquals(200, probe(index, "liveness"));
    }

    /** Returns the HTTP status, or -1 if the pod does not reply. */
    private int probe(int index, String kind) {
        String definition = kind + "Probe:\\s+httpGet: \\{";
        try {
            HttpURLConnection call = open(index, one(definition + ".*port: (\\d+)"), one(definition + "path: ([^,]+)"));
            int status = call.getResponseCode();
            call.disconnect();
            return status;
        } catch (IOException notListening) {
            return -1;
        }
    }

    private String get(int index, String path) throws IOException {
        try (var in = open(index, one("--http=.*:(\\d+)"), path).getInputStream()) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    private HttpURLConnection open(int index, String port, String path) throws IOException {
        URI uri = URI.create("http://" + addresses.get(index) + ":" + port + path);
        HttpURLConnection call = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
        call.setReadTimeout((int) DEADLINE.toMillis());
        return call;
    }

    private String run(List<String> command) throws Exception {
        Path output = root.resolve("command.log");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            boolean isDone = process.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS);
            String text = Files.readString(output);
            assertTrue(isDone && process.exitValue() == 0, () -> command + "\n" + text);
            return text;
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }

    private String one(String regex) {
        List<String> found = all(regex, page);
        assertEquals(1, found.size(), regex);
        return found.get(0);
    }

    private static List<String> all(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}
