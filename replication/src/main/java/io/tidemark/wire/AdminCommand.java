package io.tidemark.wire;

import io.tidemark.wire.sbe.AdminRequestDecoder;
import io.tidemark.wire.sbe.AdminRequestEncoder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.Nullable;

/**
 * The immutable content of an AdminRequest. docs/internals/protocol/metadata.md#admin-operations lists the fields that
 * each operation uses.
 *
 * @param operation the code of an {@link AdminOperation}
 * @param timeoutMs the controller's time limit
 * @param topic empty unless the operation applies to exactly one topic
 */
@ApiStatus.Internal
public record AdminCommand(
        short operation, int timeoutMs, String topic, Map<String, String> settings, List<Target> targets) {
    /**
     * A partition that the command applies to.
     *
     * @param topic empty for the command's topic
     * @param brokers the replicas, preferred leader first; empty if the operation needs none
     */
    public record Target(String topic, int partition, List<Integer> brokers) {
        public Target {
            brokers = List.copyOf(brokers);
        }
    }

    public AdminCommand {
        settings = Collections.unmodifiableMap(new TreeMap<>(settings));
        targets = List.copyOf(targets);
    }

    /** Returns a copy to forward for a client, or for null a copy without a principal. */
    public AdminCommand withPrincipal(@Nullable String principal) {
        Map<String, String> changed = new TreeMap<>(settings);
        changed.compute(AdminSettings.PRINCIPAL, (key, previous) -> principal);
        return new AdminCommand(operation, timeoutMs, topic, changed, targets);
    }

    public void encode(MessageWriter writer, long correlationId) {
        AdminRequestEncoder request = writer.adminRequest()
                .correlationId(correlationId)
                .operation(operation)
                .timeoutMs(timeoutMs);
        AdminRequestEncoder.SettingsEncoder group = request.settingsCount(settings.size());
        new TreeMap<>(settings).forEach((key, value) -> group.next().key(key).value(value));
        AdminRequestEncoder.TargetsEncoder all = request.targetsCount(targets.size());
        for (Target target : targets) {
            AdminRequestEncoder.TargetsEncoder.BrokersEncoder brokers =
                    all.next().partition(target.partition).brokersCount(target.brokers.size());
            for (int broker : target.brokers) {
                brokers.next().broker(broker);
            }
            all.topic(target.topic);
        }
        request.topic(topic);
    }

    /** Copies everything except the correlation id out of a validated request. */
    public static AdminCommand decode(AdminRequestDecoder request) {
        short operation = request.operation();
        int timeoutMs = request.timeoutMs();
        Map<String, String> settings = new TreeMap<>();
        for (AdminRequestDecoder.SettingsDecoder setting : request.settings()) {
            String key = setting.key();
            settings.put(key, setting.value());
        }
        List<Target> targets = new ArrayList<>();
        for (AdminRequestDecoder.TargetsDecoder target : request.targets()) {
            int partition = target.partition();
            List<Integer> brokers = new ArrayList<>();
            target.brokers().forEachRemaining(broker -> brokers.add(broker.broker()));
            targets.add(new Target(target.topic(), partition, brokers));
        }
        return new AdminCommand(operation, timeoutMs, request.topic(), settings, targets);
    }
}
