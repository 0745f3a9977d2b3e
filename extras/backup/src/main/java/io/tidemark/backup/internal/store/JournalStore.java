package io.tidemark.backup.internal.store;

import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.ObjectStoreException;
import io.tidemark.log.io.internal.StoreLocation;
import io.tidemark.log.io.retry.RetryingObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The objects of one journal, as its log and its readers see them. Thread-safe.
 *
 * <p>An object in a storage class such as Glacier appears to be missing. The log would otherwise take the refused read
 * for an outage, so one such object would keep every writer from starting, and every restore from passing it.
 *
 * <p>Another manifest can stand in for one version of the stored one. A takeover then writes it with its claim.
 */
final class JournalStore implements RetryingObjectStore.Adjustable {
    private static final Logger LOG = LoggerFactory.getLogger(JournalStore.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** A reader asks for a refusal soon after its read, and downloads only a few objects ahead. */
    private static final int REFUSALS_MAX = 64;

    /** The version of a substitute for a missing manifest. */
    private static final String ABSENT = "absent";

    private final ObjectStore store;

    /** By key, from the oldest. Guarded by itself. */
    private final Map<String, ObjectStoreException> refusals;

    private final AtomicReference<@Nullable Versioned> substitute;

    private JournalStore(
            ObjectStore store,
            Map<String, ObjectStoreException> refusals,
            AtomicReference<@Nullable Versioned> substitute) {
        this.store = store;
        this.refusals = refusals;
        this.substitute = substitute;
    }

    /** Does not contact the store. */
    static JournalStore open(String location) {
        return new JournalStore(StoreLocation.open(location), new LinkedHashMap<>(), new AtomicReference<>());
    }

    @Override
    public ObjectStore singleAttempts(Supplier<Duration> timeout) {
        return store instanceof RetryingObjectStore.Adjustable adjustable
                ? new JournalStore(adjustable.singleAttempts(timeout), refusals, substitute)
                : this;
    }

    /** Returns a view that repeats failed requests, for use outside a log. It needs no close. */
    ObjectStore retrying() {
        return new RetryingObjectStore(this, () -> TIMEOUT);
    }

    /** Shows a manifest while the stored one has a version, or for null while it is missing. */
    void substitute(@Nullable String version, Manifest manifest) {
        substitute.set(new Versioned(manifest.sealed(), Objects.requireNonNullElse(version, ABSENT)));
    }

    void endSubstitution() {
        substitute.set(null);
    }

    /** Returns the store's error for an object that has just appeared to be missing, if it exists. */
    @Nullable
    ObjectStoreException refusalOf(String key) {
        synchronized (refusals) {
            return refusals.get(key);
        }
    }

    private void noteOrThrow(String key, ObjectStoreException failure) throws ObjectStoreException {
        // Nothing is lost with a cold manifest, so its error is better than a rebuilt one.
        if (!failure.isColdObject() || key.equals(Manifest.KEY)) {
            throw failure;
        }
        synchronized (refusals) {
            refusals.remove(key);
            refusals.put(key, failure);
            if (refusals.size() > REFUSALS_MAX) {
                refusals.remove(refusals.keySet().iterator().next());
            }
        }
    }

    @Override
    public @Nullable Versioned get(String key, int bytesMax) throws IOException {
        final Versioned found;
        try {
            found = store.get(key, bytesMax);
        } catch (ObjectStoreException e) {
            noteOrThrow(key, e);
            return null;
        }
        final Versioned other = key.equals(Manifest.KEY) ? substitute.get() : null;
        return other != null && other.version().equals(found == null ? ABSENT : found.version()) ? other : found;
    }

    @Override
    public @Nullable InputStream read(String key, long position, long length) throws IOException {
        try {
            return store.read(key, position, length);
        } catch (ObjectStoreException e) {
            noteOrThrow(key, e);
            return null;
        }
    }

    @Override
    public @Nullable String replace(String key, @Nullable String version, byte[] bytes) throws IOException {
        return store.replace(key, ABSENT.equals(version) ? null : version, bytes);
    }

    @Override
    public String location() {
        return store.location();
    }

    @Override
    public void put(String key, long length, Content content) throws IOException {
        store.put(key, length, content);
    }

    @Override
    public List<String> list(String prefix, String afterKey, int keysMax) throws IOException {
        return store.list(prefix, afterKey, keysMax);
    }

    @Override
    public List<Listed> listDetails(String prefix, String afterKey, int keysMax) throws IOException {
        return store.listDetails(prefix, afterKey, keysMax);
    }

    @Override
    public void delete(String key) throws IOException {
        store.delete(key);
    }

    @Override
    public void close() {
        try {
            store.close();
        } catch (IOException e) {
            LOG.warn("the store of the backup cannot be closed: location={}, cause={}", location(), e.toString());
        }
    }
}
