package io.tidemark.conductor;

import io.tidemark.controller.AddPartitions;
import io.tidemark.controller.AdminResult;
import io.tidemark.controller.ControllerRequest;
import io.tidemark.controller.CreateTopic;
import io.tidemark.controller.DeleteTopic;
import io.tidemark.controller.DrainBroker;
import io.tidemark.controller.PartitionChanges;
import io.tidemark.controller.PartitionResult;
import io.tidemark.controller.Placement;
import io.tidemark.controller.TopicCreation;
import io.tidemark.controller.TopicDefaults;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.partition.Durability;
import io.tidemark.text.Spelling;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import io.tidemark.wire.AdminReply;
import io.tidemark.wire.AdminSettings;
import io.tidemark.wire.DrainAction;
import io.tidemark.wire.ErrorCode;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Converts wire commands to controller requests, and their results to wire replies. */
public final class AdminCommands {
    private AdminCommands() {}

    /**
     * Parses a command.
     *
     * @throws IllegalArgumentException if the operation or a setting is unknown or invalid
     */
    public static ControllerRequest toRequest(AdminCommand command, TopicDefaults defaults) {
        AdminOperation operation = AdminOperation.of(command.operation())
                .orElseThrow(() -> new IllegalArgumentException("unknown operation: operation=" + command.operation()
                        + "; the client is newer than the broker, update the brokers"));
        return switch (operation) {
            case CREATE_TOPIC -> createTopic(resolve(command, defaults), defaults);
            case ADD_PARTITIONS -> addPartitions(command);
            case DELETE_TOPIC -> deleteTopic(command);
            case ALTER_TOPIC -> defaults.alteration(command.topic(), command.settings());
            case REASSIGN -> partitions(command, PartitionChanges.Kind.REASSIGN);
            case CANCEL_REASSIGNMENT -> partitions(command, PartitionChanges.Kind.CANCEL_REASSIGNMENT);
            case ELECT_PREFERRED -> partitions(command, PartitionChanges.Kind.ELECT_PREFERRED);
            case ELECT_UNCLEAN -> partitions(command, PartitionChanges.Kind.ELECT_UNCLEAN);
            case DRAIN_BROKER -> drainBroker(command);
            case REPLICATION_THROTTLE, DESCRIBE_DELETION ->
                throw new IllegalArgumentException("not a controller operation: operation=" + operation);
        };
    }

    private static AdminCommand resolve(AdminCommand command, TopicDefaults defaults) {
        return new AdminCommand(
                command.operation(),
                command.timeoutMs(),
                command.topic(),
                defaults.resolve(command.settings()),
                command.targets());
    }

    private static ControllerRequest createTopic(AdminCommand command, TopicDefaults defaults) {
        Stream<String> layout = Stream.of(
                AdminSettings.PARTITIONS,
                AdminSettings.REPLICATION_FACTOR,
                AdminSettings.MIN_ISR,
                AdminSettings.DURABILITY,
                AdminSettings.PLACEMENT);
        checkKeys(command, Stream.concat(layout, TopicConfig.NAMES.stream()).toArray(String[]::new));
        // An assignment implies both counts.
        boolean isAssigned = !command.targets().isEmpty();
        return new CreateTopic(
                command.topic(),
                numberOr(command, AdminSettings.PARTITIONS, isAssigned ? CreateTopic.DEFAULT : defaults.partitions()),
                numberOr(
                        command,
                        AdminSettings.REPLICATION_FACTOR,
                        isAssigned ? CreateTopic.DEFAULT : defaults.replicationFactor()),
                numberOr(command, AdminSettings.MIN_ISR, defaults.minIsr()),
                durability(command),
                placement(command),
                assignment(command, 0),
                defaults.configOfNewTopic(command.settings()));
    }

    private static ControllerRequest addPartitions(AdminCommand command) {
        checkKeys(command, AdminSettings.PARTITIONS, AdminSettings.PLACEMENT);
        int first = command.targets().isEmpty() ? 0 : command.targets().get(0).partition();
        return new AddPartitions(
                command.topic(),
                number(command, AdminSettings.PARTITIONS),
                placement(command),
                assignment(command, first));
    }

    private static ControllerRequest deleteTopic(AdminCommand command) {
        checkKeys(command, AdminSettings.TOPIC_ID);
        String text = command.settings().get(AdminSettings.TOPIC_ID);
        try {
            return new DeleteTopic(command.topic(), Optional.ofNullable(text).map(UUID::fromString));
        } catch (IllegalArgumentException notAnId) {
            throw new IllegalArgumentException(
                    "a topic id must be a UUID: topic=" + command.topic() + ", topicId=" + text, notAnId);
        }
    }

    private static ControllerRequest drainBroker(AdminCommand command) {
        if (command.settings().isEmpty()) {
            return new DrainBroker(0, DrainAction.LIST);
        }
        checkKeys(command, AdminSettings.BROKER_ID, AdminSettings.DRAIN_ACTION);
        int broker = number(command, AdminSettings.BROKER_ID);
        if (broker < 0) {
            throw new IllegalArgumentException("unknown broker: broker=" + broker + "; ids are 0 or more");
        }
        String action = command.settings().getOrDefault(AdminSettings.DRAIN_ACTION, "");
        return Stream.of(DrainAction.values())
                .filter(known -> known.name().equals(action))
                .map(known -> new DrainBroker(broker, known))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("unknown step of a drain: action=" + action));
    }

    private static Stream<AdminReply.Result> drains(List<Integer> brokers, String state) {
        return brokers.stream().map(broker -> new AdminReply.Result("", broker, ErrorCode.NONE, state));
    }

    private static ControllerRequest partitions(AdminCommand command, PartitionChanges.Kind kind) {
        checkKeys(command);
        if (command.topic().length() > TopicPartition.TOPIC_LENGTH_MAX) {
            // The result of each target would repeat the name.
            throw new IllegalArgumentException("the topic name is too long: length="
                    + command.topic().length() + ", max=" + TopicPartition.TOPIC_LENGTH_MAX);
        }
        boolean isForAll = command.targets().isEmpty();
        if (isForAll && (kind == PartitionChanges.Kind.REASSIGN || kind == PartitionChanges.Kind.ELECT_UNCLEAN)) {
            throw new IllegalArgumentException(
                    "the request specifies no partitions: operation=" + kind + "; list the partitions explicitly");
        }
        return new PartitionChanges(
                kind,
                command.targets().stream()
                        .map(target -> new PartitionChanges.Target(
                                target.topic().isEmpty() ? command.topic() : target.topic(),
                                target.partition(),
                                target.brokers()))
                        .toList());
    }

    private static AdminReply.Result result(PartitionResult one) {
        ErrorCode code = switch (one.outcome()) {
            case DONE -> ErrorCode.NONE;
            case NO_CHANGE, KEPT -> ErrorCode.NO_CHANGE;
            case REJECTED -> ErrorCode.INVALID_REQUEST;
            case UNKNOWN -> ErrorCode.UNKNOWN_TOPIC;
            case BUSY -> ErrorCode.BACK_PRESSURE;
        };
        return new AdminReply.Result(one.topic(), one.partition(), code, one.message());
    }

    /** Returns the replicas of each new partition. The partitions must be consecutive. */
    private static List<List<Integer>> assignment(AdminCommand command, int firstPartition) {
        int expected = firstPartition;
        for (AdminCommand.Target target : command.targets()) {
            if (target.partition() != expected) {
                throw new IllegalArgumentException("the assignment must name the new partitions in order: topic="
                        + command.topic() + ", partition=" + target.partition() + ", expected=" + expected);
            }
            expected++;
        }
        return command.targets().stream().map(AdminCommand.Target::brokers).toList();
    }

    static void checkKeys(AdminCommand command, String... known) {
        for (String key : new TreeSet<>(command.settings().keySet())) {
            if (!List.of(known).contains(key) && !key.equals(AdminSettings.BY_USE)) {
                String hint = Spelling.suggestion(key, List.of(known));
                throw new IllegalArgumentException("unknown setting: topic=" + command.topic() + ", setting=" + key
                        + (hint.isEmpty() ? "; known are " + new TreeSet<>(List.of(known)) : hint));
            }
        }
    }

    private static int numberOr(AdminCommand command, String key, int byDefault) {
        int number = number(command, key);
        return number == 0 || number == CreateTopic.DEFAULT ? byDefault : number;
    }

    private static int number(AdminCommand command, String key) {
        String text = command.settings().get(key);
        if (text == null) {
            return CreateTopic.DEFAULT;
        }
        try {
            return Integer.parseInt(text);
        } catch (NumberFormatException notANumber) {
            throw new IllegalArgumentException(
                    "a setting must be a whole number: topic=" + command.topic() + ", " + key + "=" + text, notANumber);
        }
    }

    private static Durability durability(AdminCommand command) {
        String text = command.settings().getOrDefault(AdminSettings.DURABILITY, "");
        return TopicCreation.durability(command.topic(), text);
    }

    private static Placement placement(AdminCommand command) {
        String text = command.settings().getOrDefault(AdminSettings.PLACEMENT, Placement.SPREAD.name());
        try {
            return Placement.valueOf(text.toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException unknown) {
            throw new IllegalArgumentException(
                    "unknown placement: topic=" + command.topic() + ", placement=" + text + "; known are "
                            + List.of(Placement.values()),
                    unknown);
        }
    }

    /** Converts a result; null means that this broker is not, or is no longer, the controller. */
    static AdminReply toReply(@Nullable AdminResult result, int brokerId) {
        if (result == null) {
            return AdminReply.of(
                    ErrorCode.NOT_CONTROLLER,
                    "the broker is not the controller: brokerId=" + brokerId + "; ask the controller");
        }
        if (result instanceof AdminResult.Done done) {
            return new AdminReply(ErrorCode.NONE, done.topic().topicId(), List.of(), "");
        }
        if (result instanceof AdminResult.Unanswered late) {
            return new AdminReply(ErrorCode.REPLICAS_NOT_READY, late.topic().topicId(), List.of(), late.message());
        }
        if (result instanceof AdminResult.Partitions partitions) {
            return new AdminReply(
                    ErrorCode.NONE,
                    AdminReply.NO_TOPIC,
                    partitions.results().stream().map(AdminCommands::result).toList(),
                    "");
        }
        if (result instanceof AdminResult.Drains all) {
            return new AdminReply(
                    ErrorCode.NONE,
                    AdminReply.NO_TOPIC,
                    Stream.concat(drains(all.draining(), "DRAINING"), drains(all.retired(), "RETIRED"))
                            .toList(),
                    "");
        }
        return rejection(result);
    }

    private static AdminReply rejection(AdminResult result) {
        if (result instanceof AdminResult.Exists exists) {
            return AdminReply.of(ErrorCode.TOPIC_EXISTS, exists.message());
        } else if (result instanceof AdminResult.NoChange none) {
            return AdminReply.of(ErrorCode.NO_CHANGE, none.message());
        } else if (result instanceof AdminResult.Unknown unknown) {
            return AdminReply.of(ErrorCode.UNKNOWN_TOPIC, unknown.message());
        } else if (result instanceof AdminResult.Busy busy) {
            return AdminReply.of(ErrorCode.BACK_PRESSURE, busy.message());
        } else if (result instanceof AdminResult.Rejected rejected) {
            return AdminReply.of(
                    rejected.lacksBrokers() ? ErrorCode.TOO_FEW_BROKERS : ErrorCode.INVALID_REQUEST,
                    rejected.message());
        }
        throw new IllegalArgumentException("not a rejection: result=" + result);
    }
}
