package io.tidemark.tools.verify;

import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/** Checks that the records of a batch are what its header says, whatever the codec. */
final class RecordCheck {
    private final BatchOpener opener;
    private final Consumer<Finding> findings;
    private final Set<String> missing = new HashSet<>();

    /**
     * Prepares.
     *
     * @param opener opens compressed batches
     * @param findings is told once of each codec that this process does not have
     */
    RecordCheck(BatchOpener opener, Consumer<Finding> findings) {
        this.opener = opener;
        this.findings = findings;
    }

    /**
     * Checks the records of a batch whose checksum and counts are right.
     *
     * @param batch the batch
     * @throws InvalidLogException if they are not what the header says, or cannot be opened
     */
    void check(LoggedBatch batch) throws InvalidLogException {
        try {
            walk(batch);
        } catch (NoCodecException e) {
            if (missing.add(batch.compression())) {
                findings.accept(new Finding(
                        batch.file(),
                        batch.position(),
                        "the records of this and all other " + batch.compression() + " batches are not checked: "
                                + e.getMessage(),
                        "then check again"));
            }
        }
    }

    private void walk(LoggedBatch batch) throws InvalidLogException {
        RecordWalk walk = batch.records(opener);
        long greatest = Long.MIN_VALUE;
        for (LoggedRecord record = walk.next(); record != null; record = walk.next()) {
            greatest = Math.max(greatest, record.timestamp());
        }
        if (batch.recordCount() > 0 && !batch.isAppendTime() && greatest != batch.maxTimestamp()) {
            throw new InvalidLogException(
                    "batch says another greatest timestamp than its records: baseOffset=" + batch.baseOffset()
                            + ", maxTimestamp=" + batch.maxTimestamp() + ", actual=" + greatest,
                    batch.file(),
                    batch.position());
        }
    }
}
