package io.tidemark.jmh;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.util.concurrent.TimeUnit;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Threads;
import org.openjdk.jmh.annotations.Warmup;

/** Measures limits of the machine: the work that no log can avoid, without any code of Tidemark. */
@Warmup(iterations = 3, time = 300, timeUnit = TimeUnit.MILLISECONDS)
@Measurement(iterations = 5, time = 300, timeUnit = TimeUnit.MILLISECONDS)
@State(Scope.Thread)
@SuppressWarnings("NullAway.Init")
public class MachineBenchmark extends PeerBenchmark {
    private static final int REPLICAS = 3;
    private static final int BATCH_RECORDS = 256;
    private static final int BATCH_BYTES = BATCH_RECORDS * 1024;
    /** What a value of 100 B without a key takes in a large batch. */
    private static final int SMALL_RECORD_BYTES = 110;

    private static final int FSYNCED_BYTES = 4 * BATCH_BYTES;
    private static final int PARTITIONS = 3;
    private static final int TLS_RECORD_BYTES = 16 << 10;

    private final ByteBuffer batch = ByteBuffer.allocateDirect(BATCH_BYTES);
    private BenchmarkDirectory directory;
    private FileChannel file;

    public MachineBenchmark() {}

    @Setup(Level.Iteration)
    public void open() throws IOException {
        directory = new BenchmarkDirectory();
        file = FileChannel.open(
                directory.path().resolve("file"), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    }

    @TearDown(Level.Iteration)
    public void close() throws IOException {
        file.close();
        directory.delete();
    }

    /** The time to write 128 MiB to a new file and to fsync it. */
    @Benchmark
    @BenchmarkMode(Mode.SingleShotTime)
    @OutputTimeUnit(TimeUnit.MILLISECONDS)
    public void disk() throws IOException {
        write(FilledLogs.BYTES);
        file.force(false);
    }

    /**
     * The records of 100 B per second that the disk can store three times. Each replica of three partitions has a
     * thread and a file, which it fsyncs after each MiB.
     */
    @Benchmark
    @Threads(PARTITIONS * REPLICAS)
    @OperationsPerInvocation(FSYNCED_BYTES / SMALL_RECORD_BYTES / REPLICAS)
    public void fsyncedCopies() throws IOException {
        write(FSYNCED_BYTES);
        file.force(false);
    }

    /** The records of 1 KiB per second that all cores can copy into the page cache once for each replica. */
    @Benchmark
    @Threads(Threads.MAX)
    @OperationsPerInvocation(BATCH_RECORDS)
    public void copies() throws IOException {
        write((long) REPLICAS * BATCH_BYTES);
    }

    /** The same, if each copy is also encrypted and decrypted. */
    @Benchmark
    @Threads(Threads.MAX)
    @OperationsPerInvocation(BATCH_RECORDS)
    public void encryptedCopies(Link link) throws IOException, GeneralSecurityException {
        for (int left = REPLICAS * BATCH_BYTES; left > 0; left -= TLS_RECORD_BYTES) {
            link.transfer(TLS_RECORD_BYTES);
        }
        copies();
    }

    private void write(long bytes) throws IOException {
        for (long left = bytes; left > 0; ) {
            left -= file.write(batch.clear());
        }
    }

    /** Both ends of a connection with the default cipher, AES-128-GCM. */
    @State(Scope.Thread)
    public static class Link {
        private static final int KEY_BITS = 128;
        private static final int TAG_BYTES = 16;
        private static final int NONCE_BYTES = 12;
        private static final int WARMUP_RECORDS = 50_000;
        private static final int WARMUP_RECORD_BYTES = 64;

        private final byte[] plain = new byte[TLS_RECORD_BYTES];
        private final byte[] encrypted = new byte[TLS_RECORD_BYTES + TAG_BYTES];
        private final byte[] nonce = new byte[NONCE_BYTES];
        private SecretKey key;
        private Cipher cipher;
        private long records;

        public Link() {}

        @Setup
        public void open() throws GeneralSecurityException {
            KeyGenerator keys = KeyGenerator.getInstance("AES");
            keys.init(KEY_BITS);
            key = keys.generateKey();
            cipher = Cipher.getInstance("AES/GCM/NoPadding");
            // HotSpot uses the processor's instructions only after many calls.
            while (records < WARMUP_RECORDS) {
                transfer(WARMUP_RECORD_BYTES);
            }
        }

        void transfer(int bytes) throws GeneralSecurityException {
            ByteBuffer.wrap(nonce).putLong(records++);
            GCMParameterSpec parameters = new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce);
            cipher.init(Cipher.ENCRYPT_MODE, key, parameters);
            int length = cipher.doFinal(plain, 0, bytes, encrypted);
            cipher.init(Cipher.DECRYPT_MODE, key, parameters);
            cipher.doFinal(encrypted, 0, length, plain);
        }
    }
}
