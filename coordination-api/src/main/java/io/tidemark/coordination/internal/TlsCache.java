package io.tidemark.coordination.internal;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.TlsStore;
import java.io.IOException;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.util.Arrays;
import java.util.Collections;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Parses each file of a {@link TlsConfig} once per change, because opening a key store costs more than a handshake.
 * Changes are detected by contents, so it does not matter how a file is replaced. While a file is unusable, as in the
 * middle of a renewal, its last usable contents stay in use. Thread-safe.
 */
public final class TlsCache {
    private static final Logger LOG = LoggerFactory.getLogger(TlsCache.class);

    private final TlsConfig config;
    private final @Nullable CachedFile<X509ExtendedTrustManager> trust;
    private final @Nullable CachedFile<KeyManagerFactory> keys;

    /** Creates a cache. The first call of {@link #get} reads the files. */
    public TlsCache(TlsConfig config) {
        this.config = config;
        trust = config.trust().isEmpty()
                ? null
                : new CachedFile<>(config.trust().get(), TlsCache::parseTrust);
        keys = config.key().isEmpty() ? null : new CachedFile<>(config.key().get(), TlsCache::parseKeys);
    }

    /**
     * Returns the material for a new connection. Blocks.
     *
     * @throws CoordinationException if a file or its password is unusable, and has never been usable
     */
    public synchronized TlsMaterial get() {
        try {
            // The JDK caches its own trust store.
            return new TlsMaterial(
                    config,
                    trust == null ? TlsMaterial.trustManagerOf(null) : trust.get(),
                    keys == null ? Optional.empty() : Optional.of(keys.get()));
        } catch (IOException | GeneralSecurityException | IllegalArgumentException unusable) {
            throw TlsMaterial.unusable(config, unusable);
        }
    }

    private static X509ExtendedTrustManager parseTrust(
            byte[] contents, TlsStore.Format format, char @Nullable [] password, boolean isRenewal)
            throws IOException, GeneralSecurityException {
        return TlsMaterial.trustManagerOf(TlsMaterial.parseTrustStore(contents, format, password));
    }

    private static KeyManagerFactory parseKeys(
            byte[] contents, TlsStore.Format format, char @Nullable [] password, boolean isRenewal)
            throws IOException, GeneralSecurityException {
        KeyStore store = TlsMaterial.parseKeyStore(contents, format, password);
        char[] entryPassword = password == null ? new char[0] : password;
        // A first key is not checked, because a service that asks for no certificate never uses it.
        if (isRenewal && !hasPair(store, entryPassword)) {
            throw new GeneralSecurityException("the file holds no private key with its own certificate");
        }
        return TlsMaterial.keyManagersOf(store, entryPassword);
    }

    private static boolean hasPair(KeyStore store, char[] password) throws GeneralSecurityException {
        for (String alias : Collections.list(store.aliases())) {
            if (store.getKey(alias, password) instanceof PrivateKey key
                    && store.getCertificate(alias) != null
                    && TlsMaterial.isPair(key, store.getCertificate(alias))) {
                return true;
            }
        }
        return false;
    }

    private interface Parser<T> {
        T parse(byte[] contents, TlsStore.Format format, char @Nullable [] password, boolean isRenewal)
                throws IOException, GeneralSecurityException;
    }

    /** One file. It keeps digests, so that neither a password nor the file's bytes stay in memory. */
    private static final class CachedFile<T> {
        private final TlsStore store;
        private final Parser<T> parser;
        private @Nullable T value;
        private byte[] parsedDigest = {};
        private byte[] rejectedDigest = {};
        private @Nullable Exception rejection;
        private @Nullable String warning;

        CachedFile(TlsStore store, Parser<T> parser) {
            this.store = store;
            this.parser = parser;
        }

        T get() throws IOException, GeneralSecurityException {
            try {
                refresh();
                warning = null;
            } catch (IOException | GeneralSecurityException | CoordinationException unusable) {
                if (value == null) {
                    throw unusable;
                }
                if (!unusable.toString().equals(warning)) {
                    warning = unusable.toString();
                    LOG.warn(
                            "a TLS file cannot be used, so its previous contents stay in use: file={}, cause={};"
                                    + " check its permissions, format and password",
                            store.file(),
                            warning);
                }
            }
            return Objects.requireNonNull(value);
        }

        private void refresh() throws IOException, GeneralSecurityException {
            byte[] contents = TlsMaterial.contents(store);
            MessageDigest sha = MessageDigest.getInstance("SHA-256");
            byte[] digest = sha.digest(contents);
            if (Arrays.equals(digest, parsedDigest)) {
                return;
            }
            // A password may be renewed after its file.
            char @Nullable [] password = TlsMaterial.password(store);
            sha.update(StandardCharsets.UTF_8.encode(CharBuffer.wrap(password == null ? new char[0] : password)));
            byte[] attempt = sha.digest(digest);
            if (!Arrays.equals(attempt, rejectedDigest)) {
                try {
                    value = parser.parse(contents, store.format(), password, value != null);
                    parsedDigest = digest;
                    return;
                } catch (IOException | GeneralSecurityException | IllegalArgumentException unusable) {
                    rejection = unusable;
                    rejectedDigest = attempt;
                }
            }
            throw new GeneralSecurityException(Objects.requireNonNull(rejection).getMessage(), rejection);
        }
    }
}
