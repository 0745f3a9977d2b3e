package io.tidemark.tools.soak;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.fixture.LinkProxy;
import io.tidemark.migration.MetadataMigration;
import io.tidemark.migration.MetadataStore;
import io.tidemark.migration.MigrationOptions;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.system.Machine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The soak's coordination service, and for live moves one of the other kind. Each broker reaches each member through a
 * proxy of its own, so that its link can be cut.
 *
 * <p>All brokers get the same URI from a move. That URI names {@code localhost}, which each broker resolves to a
 * loopback address of its own, where its proxies listen on the members' ports.
 */
final class SoakStores implements SoakService {
    /** Makes a move last long enough for the round's other fault to start in any phase. */
    private static final Duration PHASE_DELAY = Duration.ofMillis(800);

    private final List<Ensemble> ensembles = new ArrayList<>();
    /** The proxies to the first service. Indexed by member, then by broker. */
    private final List<List<LinkProxy>> links = new ArrayList<>();

    private volatile Ensemble current;

    SoakStores(Ensemble.Backend first, boolean hasMoves, Launcher launcher, Network network) {
        current = create(first, launcher);
        ensembles.add(current);
        if (hasMoves) {
            Ensemble.Backend other = first == Ensemble.Backend.ZK ? Ensemble.Backend.ETCD : Ensemble.Backend.ZK;
            ensembles.add(create(other, launcher));
        }
        for (Ensemble ensemble : ensembles) {
            for (int member = 1; member <= ensemble.size(); member++) {
                int port = ensemble.port(member);
                List<LinkProxy> proxies = new ArrayList<>();
                if (ensemble == ensembles.get(0)) {
                    SoakCluster.IDS.forEach(broker -> proxies.add(network.proxyToMember(broker, port)));
                    links.add(proxies);
                }
                if (hasMoves) {
                    SoakCluster.IDS.forEach(broker -> proxies.add(network.proxyAtOwnAddress(broker, port)));
                }
                ensemble.member(member).setProxies(proxies);
            }
        }
    }

    private static Ensemble create(Ensemble.Backend backend, Launcher launcher) {
        return switch (backend) {
            case ZK -> new Ensemble(backend, launcher, FaultPlan.NODES);
            case ETCD -> new Ensemble(backend, launcher, FaultPlan.NODES, "--auto-compaction-retention=5m");
            case POSTGRESQL -> new Ensemble(backend, launcher, 1);
        };
    }

    @Override
    public void start() {
        ensembles.forEach(Ensemble::start);
    }

    @Override
    public boolean hasMoves() {
        return ensembles.size() > 1;
    }

    @Override
    public String uri() {
        return current.uri();
    }

    /** Always names the first service, so a restarted broker follows the moves. */
    @Override
    public String configuredUri(int broker) {
        if (broker == SoakCluster.SPARE) {
            return ensembles.get(0).uri();
        }
        return ensembles
                .get(0)
                .uri(links.stream().map(proxies -> proxies.get(broker - 1).port()));
    }

    /** Returns the service that the cluster uses. */
    Ensemble current() {
        return current;
    }

    /** Makes one attempt to move the cluster to the other service. */
    void move() {
        Ensemble target = ensembles.get(1 - ensembles.indexOf(current));
        try (MetadataStore from = open(current());
                MetadataStore to = open(target)) {
            MetadataMigration.moveLive(from, to, MigrationOptions.defaults().withProgress(line -> {
                if (line.matches("(copying|joining|frozen|committed):.*")) {
                    Machine.delay(PHASE_DELAY);
                }
            }));
        }
        current = target;
    }

    private static MetadataStore open(Ensemble ensemble) {
        return MetadataStore.open(ensemble.uri().replace("127.0.0.1", "localhost"), CoordinationConfig.defaults());
    }

    @Override
    public void requireNoCrash() {
        ensembles.forEach(Ensemble::requireNoCrash);
    }
}
