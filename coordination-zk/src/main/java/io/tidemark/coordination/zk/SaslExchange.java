package io.tidemark.coordination.zk;

import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Credentials;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.zookeeper.KeeperException.Code;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates one connection with DIGEST-MD5. ZooKeeper's own SASL client is avoided because it reads credentials
 * only from the JVM-wide login configuration. Confined to the loop.
 */
final class SaslExchange {
    private static final String MECHANISM = "DIGEST-MD5";
    /** The digest URI that ZooKeeper servers expect. */
    private static final String SERVICE = "zookeeper/zk-sasl-md5";

    private static final int NONCE_BYTES = 16;
    private static final byte[] NOTHING = {};
    private static final SecureRandom RANDOM = new SecureRandom();

    private final Credentials credentials;
    private final RevisionClient client;
    private final String servers;
    private final Consumer<@Nullable CoordinationException> onEnd;

    /** {@code onEnd} receives null on success, or the failure. It is not called if the connection is lost. */
    SaslExchange(
            Credentials credentials,
            RevisionClient client,
            String servers,
            Consumer<@Nullable CoordinationException> onEnd) {
        this.credentials = credentials;
        this.client = client;
        this.servers = servers;
        this.onEnd = onEnd;
    }

    void start() {
        byte[] nonce = new byte[NONCE_BYTES];
        RANDOM.nextBytes(nonce);
        DigestMd5 digest =
                new DigestMd5(credentials.user(), SERVICE, HexFormat.of().formatHex(nonce));
        client.sasl(NOTHING, reply -> onReply(reply, challenge -> respond(digest, challenge)));
    }

    private void respond(DigestMd5 digest, byte[] challenge) {
        Optional<byte[]> response;
        try {
            response = digest.respond(challenge, credentials.password().reveal());
        } catch (CoordinationException unreadable) {
            // Report an unreadable password as such, not as denied access.
            onEnd.accept(unreadable);
            return;
        }
        if (response.isEmpty()) {
            deny("the server does not support " + MECHANISM);
        } else {
            client.sasl(response.get(), reply -> onReply(reply, proof -> conclude(digest, proof)));
        }
    }

    private void conclude(DigestMd5 digest, byte[] proof) {
        if (digest.isProof(proof)) {
            onEnd.accept(null);
        } else {
            deny("the server failed mutual authentication");
        }
    }

    private void onReply(Reply<byte[]> reply, Consumer<byte[]> next) {
        if (reply.code() == Code.CONNECTIONLOSS || reply.code() == Code.SESSIONEXPIRED) {
            // The next connection starts a new exchange.
            return;
        }
        byte[] token = reply.value();
        if (!reply.isOk()) {
            deny("code=" + reply.code());
        } else if (token == null) {
            deny("the server does not support " + MECHANISM);
        } else {
            next.accept(token);
        }
    }

    private void deny(String reason) {
        onEnd.accept(new AccessDeniedException("ZooKeeper rejected the SASL credentials: user=" + credentials.user()
                + ", reason="
                + reason + ", servers=" + servers + "; check user and password, and that the servers offer " + MECHANISM
                + " (fips-mode=false)"));
    }
}
