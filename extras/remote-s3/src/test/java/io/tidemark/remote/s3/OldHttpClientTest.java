package io.tidemark.remote.s3;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A store whose application has an HttpClient before 5.4, as the BOM of Spring Boot 3.3 selects. */
class OldHttpClientTest {
    private static URLClassLoader withoutAClassOfVersion54() throws IOException {
        final List<URL> entries = new ArrayList<>();
        for (final String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            entries.add(Path.of(entry).toUri().toURL());
        }
        return new URLClassLoader(entries.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
            @Override
            protected Class<?> findClass(String name) throws ClassNotFoundException {
                if (name.equals("org.apache.hc.client5.http.ssl.TlsSocketStrategy")) {
                    throw new ClassNotFoundException(name);
                }
                return super.findClass(name);
            }
        };
    }

    @Test
    void shouldNameTheVersionsAtEveryOpen() throws IOException, ReflectiveOperationException {
        try (URLClassLoader loader = withoutAClassOfVersion54()) {
            final Method open = loader.loadClass(S3ObjectStore.class.getName()).getMethod("open", URI.class);
            final URI location = URI.create("s3://bucket/p?endpoint=http://127.0.0.1:1");
            for (int use = 0; use < 2; use++) {
                final Throwable thrown = assertThrows(
                                InvocationTargetException.class, () -> open.invoke(null, location))
                        .getCause();
                final String text =
                        assertInstanceOf(IllegalArgumentException.class, thrown).toString();
                assertTrue(text.contains("TlsSocketStrategy") && text.contains("httpclient5 5.4 or newer"), text);
                assertTrue(text.contains("use Boot 3.4 or newer"), text);
            }
        }
    }
}
