package io.tidemark.transport;

import io.tidemark.security.internal.DevelopmentCa;
import io.tidemark.security.internal.TlsEngines;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The same rules hold under TLS: a slow reader's slices stay in the log instead of being encrypted into memory. */
@Tag("slow")
class TlsSliceSendTest extends SliceSendTest {
    @TempDir
    private static Path certificates = Path.of(".");

    @Override
    TlsEngines tls() {
        return TlsEngines.ofBroker(
                DevelopmentCa.create(certificates).config("node").build());
    }
}
