package io.tidemark.tools.backup;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.tools.cli.UnitOptions;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Machine;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark backup describe}: shows what a backup has, and checks its age. */
@Command(
        name = "describe",
        description = {
            "Shows a backup's restore points and topics, and what it lacks.",
            "Needs no cluster, and downloads no records. If several clusters were backed up to the location, the one "
                    + "with the latest point comes first. --until-time of a restore accepts the printed times."
        })
final class BackupDescribeCommand extends LocationCommand {
    @Option(names = "--cluster", paramLabel = "ID", description = "Show only the cluster whose id begins with this.")
    private @Nullable String clusterId;

    @Option(
            names = "--check",
            paramLabel = "DURATION",
            converter = UnitOptions.WithUnit.class,
            description = "Exit with 1 if the backup is missing, damaged, or further behind than this, such as 10m. "
                    + "Of several clusters, it checks the first.")
    private @Nullable Duration ageMax;

    @Override
    public Integer call() {
        List<BackupDescription> backups = chosen(Backup.describe(location()));
        for (int i = 0; i < backups.size(); i++) {
            BackupDescription backup = backups.get(i);
            if (i > 0 && !isJson()) {
                out().println();
            }
            print(json -> BackupJson.write(json, backup), rows -> rows.addBackup(backup));
        }
        if (ageMax != null) {
            check(backups.get(0), ageMax);
        }
        return 0;
    }

    private List<BackupDescription> chosen(List<BackupDescription> all) {
        String prefix = clusterId;
        if (prefix == null) {
            return all;
        }
        List<BackupDescription> found = all.stream()
                .filter(backup -> backup.clusterId().startsWith(prefix))
                .toList();
        if (found.size() != 1) {
            throw new CommandFailure((found.isEmpty()
                            ? "the location has no restore point of that cluster"
                            : "the ids of several clusters begin with that")
                    + ": cluster=" + prefix + ", clusters="
                    + all.stream().map(BackupDescription::clusterId).toList() + "; choose one of them");
        }
        return found;
    }

    private static void check(BackupDescription backup, Duration ageMax) {
        String where = ": cluster=" + backup.clusterId();
        String advice = Rows.firstBehind(backup) + "; check that its writer runs, and read the writer's warnings";
        Instant complete = backup.completeUpTo();
        if (backup.isDamaged()) {
            throw new CommandFailure(
                    "the backup is damaged" + where + "; 'tidemark backup verify' shows what is lost, and the remedy");
        }
        if (complete == null) {
            throw new CommandFailure("the backup's first copy is unfinished" + where + advice);
        }
        Duration age = Duration.between(complete, Machine.now());
        if (age.compareTo(ageMax) > 0) {
            throw new CommandFailure("the backup is too far behind" + where + ", age=" + Rows.time(age) + ", max="
                    + Rows.time(ageMax) + advice);
        }
    }
}
