package io.tidemark.metadata;

import io.tidemark.coordination.Entry;
import io.tidemark.metadata.image.Endpoint;
import java.util.List;
import java.util.stream.Stream;

/**
 * The value of {@link StoreKeys#MOVE}: the last live move out of a store.
 *
 * @param target the URI that brokers connect to
 * @param reason why the move was aborted; otherwise empty
 * @param checked the brokers that have reached the target in a dry run
 * @param addresses the brokers at the commit, for clients that know only the old store
 */
public record MoveRecord(
        String operation, Phase phase, String target, String reason, List<Integer> checked, List<Endpoint> addresses) {
    /** A move passes from COPYING to MOVED in this order, unless it is aborted. A dry run only has CHECKING. */
    public enum Phase {
        CHECKING,
        COPYING,
        JOINING,
        FROZEN,
        MOVED,
        ABORTED;

        public boolean isFinal() {
            return this == MOVED || this == ABORTED;
        }
    }

    public static MoveRecord decode(Entry entry) {
        JsonFields fields = JsonFields.parse(MetadataJson.FACTORY, entry.key().path(), entry.value());
        return fields.build(() -> new MoveRecord(
                fields.text("operation"),
                fields.constant("phase", Phase.class),
                fields.text("target"),
                fields.text("reason"),
                fields.brokers("checked"),
                fields.list("addresses").stream()
                        .map(each -> fields.inner("addresses", each, "expected an object with host and port"))
                        .map(address -> new Endpoint(address.text("host"), address.intField("port")))
                        .toList()));
    }

    public byte[] encode() {
        return MetadataJson.object(json -> {
            json.writeStringField("operation", operation);
            json.writeStringField("phase", phase.name());
            json.writeStringField("target", target);
            json.writeStringField("reason", reason);
            MetadataJson.writeBrokers(json, "checked", checked);
            json.writeArrayFieldStart("addresses");
            for (Endpoint address : addresses) {
                json.writeStartObject();
                json.writeStringField("host", address.host());
                json.writeNumberField("port", address.port());
                json.writeEndObject();
            }
            json.writeEndArray();
        });
    }

    public MoveRecord aborted(String why) {
        return new MoveRecord(operation, Phase.ABORTED, target, why, checked, addresses);
    }

    public MoveRecord checkedBy(int broker) {
        List<Integer> all = Stream.concat(checked.stream(), Stream.of(broker)).toList();
        return new MoveRecord(operation, phase, target, reason, all, addresses);
    }
}
