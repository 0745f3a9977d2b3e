package io.tidemark.sim;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/**
 * Loads a private copy of the project's classes with one mutant applied, which isolates it from other runs. The sources
 * are class path resources under {@code mutant-sources}, where {@link MutantSources} puts them.
 */
final class MutantLoader extends ClassLoader {
    private static final String ROOT_PACKAGE = "io.tidemark.";
    /** Packages in dependency order: each uses only earlier ones. A class belongs to its longest match. */
    private static final List<String> LOWER = List.of(
            "shaded.",
            "coordination.",
            "log.",
            "wire.",
            "transport.",
            "partition.",
            "metadata.image.",
            "controller.",
            "metadata.",
            "metadata.move.",
            "metadata.rebuild.");

    /** Stays open, because indexing the class path takes longer than compiling a mutant. */
    private static @Nullable StandardJavaFileManager files;

    private final Map<String, byte[]> changed;
    /** The packages below this layer come from the parent loader, which keeps their JIT-compiled code. */
    private final int mutatedLayer;

    private MutantLoader(Map<String, byte[]> changed, int mutatedLayer) {
        super(MutantLoader.class.getClassLoader());
        this.changed = changed;
        this.mutatedLayer = mutatedLayer;
    }

    /**
     * Compiles a mutant.
     *
     * @throws IllegalStateException if there is no compiler, or the changed source does not compile
     */
    static synchronized MutantLoader of(Mutant mutant) {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        if (compiler == null) {
            throw new IllegalStateException("mutants need the Java compiler; run with a JDK");
        }
        // These annotations are not on the class path at run time.
        String source =
                mutant.applyTo(sourceOf(mutant.path())).replaceAll("import org.jetbrains.*|@ApiStatus[.]\\w+", "");
        StringWriter problems = new StringWriter();
        if (files == null) {
            files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8);
        }
        Collector collector = new Collector(files);
        List<String> options = List.of("-proc:none", "-nowarn", "-XDstringConcat=inline");
        if (!compiler.getTask(problems, collector, null, options, null, List.of(new Source(mutant.path(), source)))
                .call()) {
            throw new IllegalStateException("mutant does not compile: " + mutant.name() + "\n" + problems);
        }
        Map<String, byte[]> classes = new TreeMap<>();
        collector.outputs.forEach((name, bytes) -> classes.put(name, bytes.toByteArray()));
        return new MutantLoader(classes, layerOf(mutant.type()));
    }

    /** Returns the position in {@link #LOWER} of a class, named relative to the root, or the size if it is above. */
    private static int layerOf(String type) {
        return LOWER.stream()
                .filter(type::startsWith)
                .max(Comparator.comparingInt(String::length))
                .map(LOWER::indexOf)
                .orElse(LOWER.size());
    }

    private boolean isShared(String name) {
        return !name.startsWith(ROOT_PACKAGE) || layerOf(name.substring(ROOT_PACKAGE.length())) < mutatedLayer;
    }

    static String sourceOf(String path) {
        String name = "mutant-sources/" + path;
        try (InputStream in = MutantLoader.class.getClassLoader().getResourceAsStream(name)) {
            if (in == null) {
                throw new IllegalStateException("the mutant's source file is missing: resource=" + name);
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException failed) {
            throw new UncheckedIOException("source cannot be read: resource=" + name, failed);
        }
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (isShared(name)) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded != null ? loaded : define(name);
        }
    }

    private Class<?> define(String name) throws ClassNotFoundException {
        byte[] bytes = changed.get(name);
        if (bytes == null) {
            String path = name.replace('.', '/') + ".class";
            try (InputStream in = getParent().getResourceAsStream(path)) {
                if (in == null) {
                    throw new ClassNotFoundException(name);
                }
                bytes = in.readAllBytes();
            } catch (IOException failed) {
                throw new ClassNotFoundException(name, failed);
            }
        }
        int dot = name.lastIndexOf('.');
        String packageName = name.substring(0, dot);
        if (getDefinedPackage(packageName) == null) {
            definePackage(packageName, null, null, null, null, null, null, null);
        }
        return defineClass(name, bytes, 0, bytes.length);
    }

    /** Calls {@link MutantRun#run} on this loader's copy of the classes. */
    String run(String scenario, long seed, String plan) {
        try {
            return (String) loadClass(MutantRun.class.getName())
                    .getMethod("run", String.class, long.class, String.class)
                    .invoke(null, scenario, seed, plan);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "cannot run the mutant: scenario=" + scenario + ", seed=" + seed + ", cause=" + e.getCause(), e);
        }
    }

    private static final class Source extends SimpleJavaFileObject {
        private final String text;

        private Source(String path, String text) {
            super(URI.create("string:///" + path), JavaFileObject.Kind.SOURCE);
            this.text = text;
        }

        @Override
        public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return text;
        }
    }

    private static final class Collector extends ForwardingJavaFileManager<StandardJavaFileManager> {
        private final Map<String, ByteArrayOutputStream> outputs = new TreeMap<>();

        private Collector(StandardJavaFileManager standard) {
            super(standard);
        }

        @Override
        public JavaFileObject getJavaFileForOutput(
                JavaFileManager.Location location,
                String className,
                JavaFileObject.Kind kind,
                @Nullable FileObject sibling) {
            return new SimpleJavaFileObject(URI.create("mem:///" + className.replace('.', '/')), kind) {
                @Override
                public OutputStream openOutputStream() {
                    ByteArrayOutputStream out = new ByteArrayOutputStream();
                    outputs.put(className, out);
                    return out;
                }
            };
        }
    }
}
