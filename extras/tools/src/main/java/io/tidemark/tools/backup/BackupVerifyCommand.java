package io.tidemark.tools.backup;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupVerification;
import io.tidemark.text.Cells;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code tidemark backup verify}: downloads and checks a whole backup. */
@Command(
        name = "verify",
        description = {
            "Downloads and checks every record of a backup.",
            "Prints each missing or corrupt object, and the offsets that the last restore point lacks because of "
                    + "them. Needs no cluster and changes nothing, so the backup may be running.",
            "Exit code 1 when it finds a problem or cannot finish."
        })
final class BackupVerifyCommand extends LocationCommand {
    @Override
    public Integer call() {
        List<BackupVerification> results = Backup.verify(location(), new ProgressLines(err(), "checked"));
        for (BackupVerification result : results) {
            print(json -> BackupJson.write(json, result), rows -> add(rows, result));
        }
        return results.stream().allMatch(result -> result.problems().isEmpty()) ? 0 : 1;
    }

    private static void add(Rows rows, BackupVerification result) {
        rows.add("cluster", result.clusterId() + "  " + Cells.size(result.verifiedBytes()) + " verified");
        rows.addEach("PROBLEM", result.problems(), problem -> problem);
        rows.addEach("LOST", result.lost(), Rows::gap);
        if (result.problems().isEmpty()) {
            rows.add("result", "every restore point is intact");
        } else if (result.isLastPointIntact()) {
            rows.add("result", "the last restore point is intact; earlier ones may lack records until they expire");
            rows.add("remedy", "'tidemark backup restore --accept-loss' restores what is left of an earlier point");
        } else {
            rows.add("result", "the last restore point is not intact");
            rows.add("remedy", "if the cluster has the records, add --once --full to your 'tidemark backup run'");
            rows.add("remedy", "otherwise, 'tidemark backup restore --accept-loss' restores what is left");
        }
    }
}
