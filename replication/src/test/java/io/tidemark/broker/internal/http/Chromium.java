package io.tidemark.broker.internal.http;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.tidemark.coordination.Await;
import io.tidemark.testing.OptionalProgram;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** One tab of headless Chromium, driven through the DevTools pipe. It can reach only 127.0.0.1. */
public final class Chromium {
    private static final long WAIT_SECONDS = DEADLINE.toSeconds();
    private static final String EXITED = "exited";

    private final Process process;
    private final Path log;
    private final BlockingQueue<String> messages = new LinkedBlockingQueue<>();
    private final List<String> errors = new ArrayList<>();
    private String session = "";
    private int lastId;

    public Chromium(Path directory) throws IOException {
        log = directory.resolve("chromium.log");
        // The pipe is descriptors 3 and 4, which only a shell can set up.
        List<String> command = new ArrayList<>(List.of(
                "sh",
                "-c",
                "exec \"$0\" \"$@\" 3<&0 4>&1 >&2",
                program().toString(),
                "--headless",
                "--remote-debugging-pipe",
                "--disable-gpu",
                "--disable-quic",
                "--disable-dev-shm-usage",
                "--disable-extensions",
                "--no-first-run",
                "--no-proxy-server",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                "--user-data-dir=" + directory.resolve("profile"),
                "about:blank"));
        if (System.getProperty("user.name").equals("root")) {
            command.add("--no-sandbox");
        }
        process = new ProcessBuilder(command).redirectError(log.toFile()).start();
        Thread reader = new Thread(this::readMessages, "chromium-reader");
        reader.setDaemon(true);
        reader.start();
    }

    private static Path program() {
        return OptionalProgram.require(
                System.getProperty("tidemark.chromium", "chromium"),
                "install it (Debian: apt-get install chromium), or name it with -Dtidemark.chromium");
    }

    private void readMessages() {
        try (Scanner scanner = new Scanner(process.getInputStream(), StandardCharsets.UTF_8)) {
            scanner.useDelimiter("\0").forEachRemaining(messages::add);
        }
        messages.add(EXITED);
    }

    public void open(String url) throws Exception {
        String target = field(call("Target.createTarget", "\"url\":\"about:blank\""), "targetId");
        String attached = call("Target.attachToTarget", "\"flatten\":true,\"targetId\":" + quote(target));
        session = ",\"sessionId\":" + quote(field(attached, "sessionId"));
        call("Runtime.enable", "");
        call("Log.enable", "");
        call("Page.navigate", "\"url\":" + quote(url));
    }

    /** Returns uncaught exceptions and violations of the content security policy. */
    public List<String> errors() {
        return errors;
    }

    /** Returns the value as text, after waiting for a promise, or the browser's whole reply if there is none. */
    public String evaluate(String script) throws Exception {
        return field(call("Runtime.evaluate", "\"awaitPromise\":true,\"expression\":" + quote(script)), "value");
    }

    public void await(String expected, String script) {
        await(expected, script, () -> {});
    }

    public void await(String expected, String script, Runnable betweenChecks) {
        Supplier<String> value = () -> assertDoesNotThrow(() -> evaluate(script));
        Await.until(
                () -> script + " is " + value.get() + ", not " + expected + errors,
                () -> value.get().equals(expected),
                () -> {
                    betweenChecks.run();
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
                });
    }

    void type(String text) throws Exception {
        call("Input.insertText", "\"text\":" + quote(text));
    }

    void pressEnter() throws Exception {
        for (String type : List.of("keyDown", "keyUp")) {
            call(
                    "Input.dispatchKeyEvent",
                    "\"type\":" + quote(type) + ",\"key\":\"Enter\",\"windowsVirtualKeyCode\":13");
        }
    }

    public void resize(int width, int height) throws Exception {
        call(
                "Emulation.setDeviceMetricsOverride",
                "\"width\":" + width + ",\"height\":" + height + ",\"deviceScaleFactor\":1,\"mobile\":false");
    }

    void preferColorScheme(String scheme) throws Exception {
        call(
                "Emulation.setEmulatedMedia",
                "\"features\":[{\"name\":\"prefers-color-scheme\",\"value\":" + quote(scheme) + "}]");
    }

    public static String select(String selector) {
        return "document.querySelector('" + selector + "')";
    }

    public static String text(String selector) {
        return select(selector) + "?.textContent";
    }

    private String call(String method, String parameters) throws Exception {
        String prefix = "{\"id\":" + ++lastId + ",";
        Writer out = process.outputWriter(StandardCharsets.UTF_8);
        out.write(prefix + "\"method\":" + quote(method) + ",\"params\":{" + parameters + "}" + session + "}\0");
        out.flush();
        while (true) {
            String message = messages.poll(WAIT_SECONDS, TimeUnit.SECONDS);
            assertNotNull(message, "Chromium did not reply to " + method);
            if (message.equals(EXITED)) {
                throw new AssertionError("Chromium exited: " + Files.readString(log));
            } else if (message.startsWith(prefix)) {
                return message;
            } else if (message.contains("Runtime.exceptionThrown") || message.contains("\"source\":\"security\"")) {
                errors.add(message);
            }
        }
    }

    private static String quote(String text) {
        return '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
    }

    private static String field(String message, String name) throws IOException {
        try (JsonParser json = new JsonFactory().createParser(message)) {
            while (json.nextValue() != null) {
                if (name.equals(json.currentName())) {
                    return json.getText();
                }
            }
        }
        return message;
    }

    /** Closing the pipe shuts the browser down. Nothing may write to the profile afterwards. */
    public void close() throws Exception {
        List<ProcessHandle> children = process.descendants().toList();
        try {
            process.getOutputStream().close();
            process.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS);
        } finally {
            children.forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly().waitFor();
        }
    }
}
