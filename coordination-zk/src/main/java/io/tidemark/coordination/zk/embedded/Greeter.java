package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.spi.SystemSeam;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.io.IOException;
import java.net.Socket;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Greets one other member repeatedly, on a thread of its own. ZooKeeper opens no connection while a quorum lasts, and
 * the members must still learn each other's marks. Thread-safe.
 */
final class Greeter {
    static final long SHORT_PAUSE_MS = 400;

    private static final Logger LOG = LoggerFactory.getLogger(Greeter.class);
    private static final long LONG_PAUSE_MS = 5_000;
    private static final int ANNOUNCEMENTS_MAX = 10;

    private final Member to;
    private final Membership membership;
    private final @Nullable TlsConfig tls;
    private final Semaphore wakeUps = new Semaphore(0);
    private volatile @Nullable Socket socket;
    private volatile boolean isClosed;

    private Greeter(Member to, Membership membership, @Nullable TlsConfig tls) {
        this.to = to;
        this.membership = membership;
        this.tls = tls;
    }

    static Greeter start(Member to, Membership membership, @Nullable TlsConfig tls) {
        Greeter greeter = new Greeter(to, membership, tls);
        SystemSeam.newDaemonThread(Thread.currentThread().getName() + "-greeter-" + to.id(), greeter::run)
                .start();
        return greeter;
    }

    /** The others may not know that the removal was committed, and may have no quorum to find out. */
    static void announceRemoval(Membership membership, @Nullable TlsConfig tls, CountDownLatch stop)
            throws InterruptedException {
        Roster roster = membership.roster();
        for (int attempt = 0; attempt < ANNOUNCEMENTS_MAX; attempt++) {
            int informed = 0;
            for (Member member : roster.all()) {
                var unused = new Greeter(member, membership, tls).greet();
                Greeting reply = membership.contacts().latest(member);
                if (reply != null && reply.roster().version() >= roster.version() && ++informed >= roster.majority()) {
                    return;
                }
            }
            if (stop.await(SHORT_PAUSE_MS, TimeUnit.MILLISECONDS)) {
                return;
            }
        }
    }

    void greetNow() {
        wakeUps.release();
    }

    void close() {
        isClosed = true;
        wakeUps.release();
        PeerPorts.closeQuietly(socket);
    }

    private void run() {
        try {
            while (!isClosed) {
                // A member of the earlier release logs an error for each greeting.
                boolean isSettled = membership.lacksGreetings(to.serverId())
                        || (greet() && membership.greeting().hasQuorum());
                if (wakeUps.tryAcquire(isSettled ? LONG_PAUSE_MS : SHORT_PAUSE_MS, TimeUnit.MILLISECONDS)) {
                    wakeUps.drainPermits();
                }
            }
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean greet() {
        try (Socket opened = GreetingWire.newSocket(tls)) {
            socket = opened;
            if (isClosed) {
                return false;
            }
            GreetingWire.connect(opened, to);
            return PeerPorts.greet(opened, to, membership);
        } catch (IOException failed) {
            LOG.debug("cannot greet a member: member={}", to, failed);
            return false;
        }
    }
}
