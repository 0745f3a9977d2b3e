package io.tidemark.tools.console;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** A topic that is given as a parameter or with {@code --topic}. */
final class TopicArgument {
    @Parameters(paramLabel = "TOPIC", arity = "0..1", description = "The topic.")
    private @Nullable String parameter;

    @Option(names = "--topic", paramLabel = "NAME", description = "The topic, in place of TOPIC.")
    private @Nullable String option;

    String require(CommandLine command) {
        if (parameter != null && option != null && !parameter.equals(option)) {
            throw new ParameterException(
                    command, "two topics are given: '" + parameter + "' and --topic '" + option + "'; specify one");
        }
        String topic = parameter == null ? option : parameter;
        if (topic == null) {
            throw new ParameterException(command, "missing topic: specify TOPIC or --topic");
        }
        return topic;
    }
}
