package io.tidemark.tools.demo;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.tools.check.SubtreeRemoval;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.system.CommandFailure;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;

/** A new path under the URI of the user's coordination service, deleted after the run. */
final class UserCoordination implements CoordinationService {
    private final URI base;
    private final Key top;
    private final Map<String, String> settings;
    private final CoordinationSecurity security;
    private boolean isStarted;

    UserCoordination(URI base, Map<String, String> settings, String runId) {
        this.base = base;
        this.top = Key.of("/tidemark-demo-" + runId);
        this.settings = settings;
        this.security = CoordinationSecurity.from(settings);
    }

    /** Writes one key, to fail before any broker starts if the service is unreachable or denies writes. */
    @Override
    public String start(Launcher launcher) {
        Txn first = Txn.builder()
                .create(top.child("made-by"), "tidemark demo".getBytes(StandardCharsets.UTF_8))
                .build();
        TxnResult result;
        try (Coordination coordination = open()) {
            result = coordination.commit(first).toCompletableFuture().join();
        } catch (CompletionException e) {
            throw new CommandFailure(
                    "the coordination service is unavailable: uri=" + uri() + ", cause=" + cause(e)
                            + "; start it or correct --coordination",
                    e);
        }
        if (!result.isCommitted()) {
            throw new CommandFailure("the path for this run already exists: uri=" + uri() + ", result=" + result);
        }
        isStarted = true;
        return uri();
    }

    private static String cause(CompletionException failed) {
        return String.valueOf((failed.getCause() == null ? failed : failed.getCause()).getMessage());
    }

    private String uri() {
        String path = Objects.requireNonNullElse(base.getRawPath(), "").replaceFirst("/$", "");
        // Otherwise the new path would be taken for the name of a cluster.
        boolean lacksCluster = "postgresql".equalsIgnoreCase(base.getScheme()) && path.lastIndexOf('/') == 0;
        return base.getScheme() + "://" + base.getRawAuthority() + path + (lacksCluster ? "/tidemark" : "") + top
                + (base.getRawQuery() == null ? "" : "?" + base.getRawQuery());
    }

    @Override
    public Map<String, String> security() {
        return settings;
    }

    private Coordination open() {
        return Coordinations.open(
                base, security.applyTo(CoordinationConfig.builder()).build());
    }

    @Override
    public void deleteKeys() {
        if (!isStarted) {
            return;
        }
        isStarted = false;
        // This directory is empty once the brokers have stopped.
        List<Key> emptied = List.of(top.child("brokers").child("ids"));
        int left;
        try (Coordination coordination = open()) {
            left = SubtreeRemoval.remove(coordination, top, emptied);
        } catch (CompletionException e) {
            throw leftBehind(cause(e), e);
        } catch (CoordinationException e) {
            throw leftBehind(String.valueOf(e.getMessage()), e);
        }
        if (left > 0) {
            throw leftBehind("another client is writing there", new IllegalStateException("keys left: count=" + left));
        }
    }

    private CommandFailure leftBehind(String why, Exception cause) {
        return new CommandFailure(
                "cannot remove the demo's keys: uri=" + uri() + ", cause=" + why
                        + "; remove it with zkCli (deleteall), etcdctl (del --prefix) or SQL (tidemark_keys)",
                cause);
    }
}
