package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.internal.TlsCache;
import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.zk.embedded.GreetingPace.Outcome;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.io.IOException;
import java.net.Socket;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Greets one other member repeatedly, on a thread of its own. ZooKeeper opens no connection while a quorum lasts, and
 * the members must still learn each other's marks. Thread-safe.
 */
final class Greeter {
    private static final Logger LOG = LoggerFactory.getLogger(Greeter.class);
    private static final int ANNOUNCEMENTS_MAX = 10;

    private final Member to;
    private final Membership membership;
    private final @Nullable TlsCache tls;
    private final Semaphore wakeUps = new Semaphore(0);
    private volatile @Nullable Socket socket;
    private volatile boolean isClosed;

    private Greeter(Member to, Membership membership, @Nullable TlsCache tls) {
        this.to = to;
        this.membership = membership;
        this.tls = tls;
    }

    static Greeter start(Member to, Membership membership, @Nullable TlsCache tls) {
        Greeter greeter = new Greeter(to, membership, tls);
        SystemSeam.newDaemonThread(Thread.currentThread().getName() + "-greeter-" + to.id(), greeter::run)
                .start();
        return greeter;
    }

    /** The others may not know that the removal was committed, and may have no quorum to find out. */
    static void announceRemoval(Membership membership, @Nullable TlsCache tls, CountDownLatch stop)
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
            if (stop.await(GreetingPace.SHORT_PAUSE_MS, TimeUnit.MILLISECONDS)) {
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
            GreetingPace pace = new GreetingPace(to);
            while (!isClosed) {
                Outcome outcome = greet();
                if (wakeUps.tryAcquire(pace.pauseMsAfter(outcome, membership.roster()), TimeUnit.MILLISECONDS)) {
                    wakeUps.drainPermits();
                }
            }
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }

    private Outcome greet() {
        try (Socket opened = GreetingWire.newSocket(tls)) {
            socket = opened;
            if (isClosed) {
                return Outcome.FAILED;
            }
            GreetingWire.connect(opened, to);
            boolean isAdmitted = PeerPorts.greet(opened, to, membership);
            return isAdmitted && membership.greeting().hasQuorum() ? Outcome.SETTLED : Outcome.REPLIED;
        } catch (IOException failed) {
            LOG.debug("cannot greet a member: member={}", to, failed);
            return failed instanceof SSLException || failed instanceof GreetingWire.Unanswered
                    ? Outcome.FAILED
                    : Outcome.ABSENT;
        }
    }
}
