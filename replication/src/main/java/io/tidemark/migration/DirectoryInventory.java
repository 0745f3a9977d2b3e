package io.tidemark.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.metadata.Inventory;
import io.tidemark.metadata.InventoryJson;
import io.tidemark.metadata.MetadataFormatException;
import java.nio.file.Path;

/**
 * A description of one stopped broker's data directory, the input of a {@link MetadataRebuild}. It holds no records and
 * can be sent to another machine as JSON. It is valid until the broker is started again. Immutable.
 */
public final class DirectoryInventory {
    private final Inventory contents;

    private DirectoryInventory(Inventory contents) {
        this.contents = contents;
    }

    /**
     * Reads a data directory without changing it. Logs are checked as far as a broker checks them when it starts.
     *
     * @param dataDirectory the data directory of a stopped broker
     * @return its inventory, which also lists logs that are corrupt
     * @throws MigrationException if the directory is in use, is not a broker's, or cannot be read
     */
    public static DirectoryInventory scan(Path dataDirectory) {
        return new DirectoryInventory(InventoryScanner.scan(dataDirectory));
    }

    /**
     * Parses an inventory.
     *
     * @param json the result of {@link #toJson()}
     * @return the inventory
     * @throws MigrationException if the text is not an inventory
     */
    public static DirectoryInventory fromJson(String json) {
        try {
            return new DirectoryInventory(InventoryJson.decode(json.getBytes(UTF_8)));
        } catch (MetadataFormatException malformed) {
            throw new MigrationException(
                    "not the output of 'tidemark metadata inventory': " + malformed.getMessage(), malformed);
        }
    }

    /** {@return this inventory as JSON} */
    public String toJson() {
        return new String(InventoryJson.encode(contents), UTF_8) + "\n";
    }

    /** {@return the id of the broker that the directory belongs to} */
    public int brokerId() {
        return contents.brokerId();
    }

    Inventory contents() {
        return contents;
    }
}
