package io.tidemark.tools.backup;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupStatus;
import io.tidemark.text.Cells;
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
            "Needs no cluster, and downloads no records. If several clusters were backed up to the location, the "
                    + "current one comes first: the latest of those that no restore has replaced, even if it is "
                    + "empty. --until-time of a restore accepts the printed times."
        })
final class BackupDescribeCommand extends LocationCommand {
    @Option(names = "--cluster", paramLabel = "ID", description = "Show only the cluster whose id begins with this.")
    private @Nullable String clusterId;

    @Option(
            names = "--check",
            paramLabel = "DURATION",
            converter = UnitOptions.WithUnit.class,
            description = "Exit with 1 if the backup is missing, damaged, dated in the future, or further behind than "
                    + "this, such as 10m, or if a restore would fail or ask. Of several clusters, it checks the "
                    + "age of the first. With --cluster, it checks only that one.")
    private @Nullable Duration ageMax;

    @Override
    public Integer call() {
        List<BackupStatus> backups =
                clusterId == null ? BackupStatus.read(location()) : List.of(BackupStatus.read(location(), clusterId));
        for (int i = 0; i < backups.size(); i++) {
            if (i > 0 && !isJson()) {
                out().println();
            }
            show(backups.get(i));
        }
        BackupStatus first = backups.get(0);
        BackupDescription backup = first.description();
        if (backups.stream().noneMatch(BackupStatus::isReadable)) {
            throw problemOf(first);
        }
        if (ageMax != null) {
            if (backup == null || !first.problems().isEmpty()) {
                throw problemOf(first);
            }
            check(backup, ageMax);
        }
        return 0;
    }

    private void show(BackupStatus status) {
        BackupDescription backup = status.description();
        if (backup != null) {
            print(json -> BackupJson.write(json, backup, status), rows -> {
                rows.addBackup(backup);
                rows.addStatus(status);
            });
            return;
        }
        // Each line of the JSON form has the fields of a point.
        Rows rows = new Rows(isJson() ? err() : out());
        rows.add("cluster", status.clusterId() + "  no restore point can be read");
        rows.addStatus(status);
    }

    private static CommandFailure problemOf(BackupStatus status) {
        return new CommandFailure("the backup cannot be relied on: cluster=" + status.clusterId() + "; "
                + status.problems().get(0));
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
            throw new CommandFailure("the backup is too far behind" + where + ", age=" + Cells.time(age) + ", max="
                    + Cells.time(ageMax) + advice);
        }
    }
}
