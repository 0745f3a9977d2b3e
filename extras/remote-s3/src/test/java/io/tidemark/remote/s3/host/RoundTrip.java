package io.tidemark.remote.s3.host;

import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.util.ServiceLoader;

/** Uploads and downloads an object, and leaves the store open. The arguments are a location and a size. */
public final class RoundTrip {
    private RoundTrip() {}

    public static void main(String[] arguments) throws IOException {
        final ObjectStore.Provider provider =
                ServiceLoader.load(ObjectStore.Provider.class).findFirst().orElseThrow();
        final ObjectStore store = provider.open(URI.create(arguments[0]));
        store.put("key", Long.parseLong(arguments[1]), Zeros::new);
        try (InputStream in = store.read("key", 0, Long.MAX_VALUE)) {
            System.out.println(provider.scheme() + " in "
                    + provider.getClass().getModule().getName() + " read "
                    + in.transferTo(OutputStream.nullOutputStream()) + " and " + store.get("absent", 1));
        }
    }
}
