package io.tidemark.integration;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Compression;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordHeaders;
import java.io.File;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** Shows that any class can be the first one that an application uses. The arguments are library jars. */
public final class FirstUse {
    private static final byte[] BYTES = new byte[200];

    /** Calls that need no open log, broker or client. A lambda loads its classes only when it runs. */
    private static final List<Runnable> CALLS = List.of(
            () -> new BatchBuilder(1024).append(1, BYTES, BYTES),
            () -> new BatchBuilder(ByteBuffer.allocateDirect(1024)).append(1, null, BYTES),
            () -> {
                BatchBuilder builder = new BatchBuilder(1024).compression(Compression.GZIP);
                builder.append(1, null, BYTES);
                int length = builder.build(-1, (short) -1, -1);
                new RecordBatch().wrap(builder.buffer(), 0, length).records().next();
            },
            () -> new RecordBatch().trim(),
            () -> new RecordHeaders().add("key", BYTES).copy(),
            () -> new ProducerRecord("orders", BYTES).withHeader("key", BYTES),
            () -> LogConfig.builder().build(),
            () -> LogStoreConfig.builder().build(),
            () -> ClientConfig.builder().build(),
            () -> ProducerConfig.builder().build(),
            () -> ConsumerConfig.builder().build(),
            () -> BrokerConfig.builder()
                    .brokerId(1)
                    .dataDirectory(Path.of("data"))
                    .coordination("local:")
                    .build());

    private FirstUse() {}

    public static void call(int index) {
        CALLS.get(index).run();
    }

    public static void main(String[] jars) throws Exception {
        List<URL> classPath = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, 0)) {
            classPath.add(Path.of(entry).toUri().toURL());
        }
        for (int i = 0; i < CALLS.size(); i++) {
            // A new loader has initialized no class of Tidemark, as in a new JVM or an application server.
            try (var loader = new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
                loader.loadClass(FirstUse.class.getName())
                        .getMethod("call", int.class)
                        .invoke(null, i);
            }
        }
        for (String jar : jars) {
            try (ZipFile zip = new ZipFile(jar)) {
                long count = zip.stream()
                        .map(ZipEntry::getName)
                        .filter(name -> name.matches("io/tidemark/(?!.*shaded/).*\\.class"))
                        .filter(name -> initialize(name.replace(".class", "").replace('/', '.')))
                        .count();
                System.out.println("initialized " + count + " classes of " + jar);
            }
        }
    }

    /** Returns false for a class that it leaves out, such as one whose optional library is absent. */
    private static boolean initialize(String name) {
        try {
            Class<?> type = Class.forName(name, false, FirstUse.class.getClassLoader());
            // The public classes of this package choose which of the others the JVM can run.
            if (name.startsWith("io.tidemark.log.memory.") && !Modifier.isPublic(type.getModifiers())) {
                return false;
            }
            Class.forName(name);
            return true;
        } catch (ClassNotFoundException | LinkageError e) {
            if (e.getCause() instanceof ClassNotFoundException absent
                    && !absent.getMessage().startsWith("io.tidemark")) {
                return false;
            }
            throw new AssertionError("cannot initialize " + name, e);
        }
    }
}
