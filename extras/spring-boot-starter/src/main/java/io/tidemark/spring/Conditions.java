package io.tidemark.spring;

import io.tidemark.broker.Broker;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.ClassUtils;

/** Decides which beans the properties ask for. Spring shows the messages when a bean is missing. */
final class Conditions {
    private Conditions() {}

    private static TidemarkProperties properties(ConditionContext context) {
        return new TidemarkProperties((ConfigurableEnvironment) context.getEnvironment());
    }

    private static ConditionOutcome outcome(boolean isMatch, String otherwise) {
        return new ConditionOutcome(isMatch, isMatch ? "matched the tidemark.* properties" : otherwise);
    }

    /** Matches unless the starter is disabled. */
    static final class Enabled extends SpringBootCondition {
        static {
            // A modular application may have Actuator or Jackson on the class path. Spring evaluates this condition
            // before it loads the classes that use them.
            Enabled.class.getModule().addReads(Enabled.class.getClassLoader().getUnnamedModule());
        }

        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return outcome(properties(context).isEnabled(), "tidemark.enabled is false");
        }
    }

    /** Matches unless the broker is disabled. */
    static final class BrokerAllowed extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return outcome(properties(context).allowsBroker(), "tidemark.broker-enabled is false");
        }
    }

    /** Matches if the properties configure a broker. */
    static final class BrokerConfigured extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return outcome(
                    properties(context).asksForBroker(),
                    "a broker needs tidemark.broker-id, tidemark.data-directory and tidemark.coordination");
        }
    }

    /** Matches if the properties name a state machine. */
    static final class MachineConfigured extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return outcome(properties(context).asksForMachine(), "a state machine needs tidemark.machine-name");
        }
    }

    /** Matches if the properties name an outbox. Reports a missing library before Spring inspects the bean's class. */
    static final class OutboxConfigured extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            boolean isWanted = properties(context).asksForOutbox();
            Stream<String> needed = Stream.of(ApplicationDatabase.SPRING_JDBC, ApplicationDatabase.SPRING_LISTENER);
            if (isWanted && !needed.allMatch(name -> ClassUtils.isPresent(name, context.getClassLoader()))) {
                throw new InvalidPropertiesException(
                        "tidemark.outbox.name needs Spring Boot 3.2 or newer, with its starter for JDBC or JPA");
            }
            return outcome(isWanted, "an outbox needs tidemark.outbox.name");
        }
    }

    /** Matches if the properties have the location of a backup, which may be empty. */
    static final class BackupConfigured extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return outcome(properties(context).asksForBackup(), "a backup needs tidemark.backup.location");
        }
    }

    /** Matches if there is one broker, or the properties configure a client. */
    static final class ClientConfigured extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            String[] brokers = BeanFactoryUtils.beanNamesForTypeIncludingAncestors(
                    Objects.requireNonNull(context.getBeanFactory()), Broker.class, true, false);
            return outcome(
                    properties(context).asksForClient() || brokers.length == 1,
                    "a client needs tidemark.client.bootstrap-servers, or a broker with tidemark.broker-id,"
                            + " tidemark.data-directory and tidemark.coordination");
        }
    }
}
