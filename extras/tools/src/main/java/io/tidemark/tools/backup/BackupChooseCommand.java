package io.tidemark.tools.backup;

import io.tidemark.backup.Backup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark backup choose}: lets a cluster continue although it lacks records of its location. */
@Command(
        name = "choose",
        description = {
            "Chooses a cluster as it is now, and gives up the records that only the backup has.",
            "A cluster that lacks such records, as on an old volume or a snapshot, gets no restore points until then, "
                    + "and a service that restores itself does not start. Restores then prefer this cluster to the "
                    + "others at the location.",
            "Needs no cluster, and deletes nothing: --until-time or --cluster of a restore still finds the records."
        })
final class BackupChooseCommand extends LocationCommand {
    @Option(
            names = "--cluster",
            paramLabel = "ID",
            required = true,
            description = "The cluster's whole id, from the error or from describe.")
    private String clusterId = "";

    @Override
    public Integer call() {
        Backup.choose(location(), clusterId);
        print(
                json -> BackupJson.writeChosen(json, clusterId),
                rows -> rows.add("chosen", "cluster " + clusterId + " continues as it is now"));
        return 0;
    }
}
