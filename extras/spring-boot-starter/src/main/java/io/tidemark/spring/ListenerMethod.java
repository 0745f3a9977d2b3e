package io.tidemark.spring;

import io.micrometer.observation.Observation;
import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import io.tidemark.client.Message;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.text.LogText;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** A method with {@link TidemarkListener}, as the handler of a listener. Thread-safe. */
final class ListenerMethod {
    private static final Logger LOG = LoggerFactory.getLogger(TidemarkListener.class);
    private static final int DEFAULT_BATCH = 500;

    private final ConfigurableListableBeanFactory beans;
    private final TidemarkListener annotation;
    private final Traces traces;
    private final Method declared;
    private final Object bean;
    private final Method method;
    private final boolean takesMessage;
    private final ResolvableType valueType;
    private final String topic;
    private final String group;
    private final boolean startsAutomatically;
    private final ListenerInbox.@Nullable Transactions inbox;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    /** Empty if the method takes one record. */
    private final OptionalInt batch;

    ListenerMethod(
            ConfigurableListableBeanFactory beans,
            Object bean,
            Method declared,
            TidemarkListener annotation,
            Traces traces) {
        this.beans = beans;
        this.annotation = annotation;
        this.traces = traces;
        this.declared = declared;
        this.bean = bean;
        check(declared);
        this.method = AopUtils.selectInvocableMethod(declared, bean.getClass());
        ReflectionUtils.makeAccessible(method);
        ResolvableType parameter = ResolvableType.forType(
                GenericTypeResolver.resolveType(declared.getGenericParameterTypes()[0], AopUtils.getTargetClass(bean)));
        String size = text(annotation.batch());
        ResolvableType element = parameter.resolve() == List.class ? parameter.getGeneric(0) : null;
        if (!size.isEmpty() && (element == null || !size.matches("[1-9][0-9]{0,4}|100000"))) {
            throw new IllegalArgumentException("batch=" + size + ", allowed: 1 to 100000, with a List parameter");
        }
        if (element != null && (!size.isEmpty() || element.resolve() == Message.class)) {
            this.batch = OptionalInt.of(size.isEmpty() ? DEFAULT_BATCH : Integer.parseInt(size));
            parameter = element;
        } else {
            this.batch = OptionalInt.empty();
        }
        checkOrderedByKey();
        this.takesMessage = parameter.resolve() == Message.class;
        this.valueType = takesMessage ? parameter.getGeneric(0) : parameter;
        this.topic = text(annotation.topic());
        this.group = text(annotation.group());
        String autoStart = text(annotation.autoStart());
        this.startsAutomatically = autoStart.isEmpty()
                || Boolean.TRUE.equals(beans.getTypeConverter().convertIfNecessary(autoStart, Boolean.class));
        this.inbox = annotation.inbox() ? openInbox() : null;
    }

    /** The builder would reject these only at its start, when other methods of the application already run. */
    private void checkOrderedByKey() {
        if (annotation.orderedByKey() && annotation.transactional()) {
            throw new IllegalArgumentException("orderedByKey cannot be combined with transactional, because a member"
                    + " without it would repeat committed sends; remove one of the two");
        } else if (annotation.orderedByKey() && batch.isPresent()) {
            throw new IllegalArgumentException("orderedByKey cannot be combined with batches, because a batch would"
                    + " have the records of only one key; take one record, or remove orderedByKey");
        }
    }

    private ListenerInbox.Transactions openInbox() {
        if (annotation.transactional() || declared.getReturnType() != void.class) {
            throw new IllegalArgumentException("with inbox = true, it must return void, and not set transactional");
        }
        ListenerInbox shared = beans.getBeanProvider(ListenerInbox.class).getIfAvailable();
        if (shared == null) {
            throw new IllegalArgumentException("inbox = true needs Spring Boot's starter for JDBC or JPA");
        }
        return shared.of(declared, AopUtils.getTargetClass(bean));
    }

    /** The listener would commit the offset of a method that only starts its work. */
    private static void check(Method declared) {
        Class<?> result = declared.getReturnType();
        boolean isFuture = Future.class.isAssignableFrom(result) || CompletionStage.class.isAssignableFrom(result);
        if (declared.getParameterCount() != 1) {
            throw new IllegalArgumentException("it must have one parameter: a value, a Message, or a List of them");
        } else if (!isFuture && (result != void.class || isAsync(declared))) {
            throw new IllegalArgumentException("it must finish its work and return void, or return a future");
        }
    }

    private static boolean isAsync(Method method) {
        return AnnotatedElementUtils.hasAnnotation(method, Async.class)
                || AnnotatedElementUtils.hasAnnotation(method.getDeclaringClass(), Async.class);
    }

    /** The default id of an overloaded method ends with the type of its parameter. */
    String id(String beanName) {
        String id = text(annotation.id());
        Method[] overloads = ReflectionUtils.getUniqueDeclaredMethods(
                AopUtils.getTargetClass(bean),
                other -> other.getName().equals(declared.getName())
                        && !other.isBridge()
                        && AnnotatedElementUtils.hasAnnotation(other, TidemarkListener.class));
        String suffix = overloads.length > 1 ? "(" + declared.getParameterTypes()[0].getTypeName() + ")" : "";
        return id.isEmpty() ? beanName + "." + declared.getName() + suffix : id;
    }

    boolean sharesPartitionsWith(ListenerMethod other) {
        return topic.equals(other.topic) && group.equals(other.group);
    }

    boolean startsAutomatically() {
        return startsAutomatically;
    }

    boolean hasTypeOf(ListenerMethod other) {
        return typeName().equals(other.typeName());
    }

    /** Jackson decodes an event as another type without an error if it may ignore the unknown fields. */
    void requireTypeOf(ListenerMethod other) {
        if (!hasTypeOf(other)) {
            throw new InvalidPropertiesException("two @TidemarkListener methods of one group take different types, but"
                    + " divide the topic's partitions, so each would get the other's events: topic="
                    + LogText.escape(topic) + ", group=" + LogText.escape(group) + ", methods=[" + other.describe()
                    + ", " + describe() + "]; use one method for a common supertype with @JsonTypeInfo, or a topic"
                    + " for each type. If both methods must get every record, give each its own group");
        }
    }

    private String typeName() {
        return valueType.hasGenerics()
                ? valueType.toString()
                : ClassUtils.resolvePrimitiveIfNecessary(valueType.toClass()).getTypeName();
    }

    private String describe() {
        return ClassUtils.getQualifiedMethodName(declared) + "(" + typeName() + ")";
    }

    private String text(String value) {
        String resolved = Objects.requireNonNullElse(new EmbeddedValueResolver(beans).resolveStringValue(value), "");
        if (resolved.contains("${")) {
            throw new IllegalArgumentException("a placeholder has no value: " + resolved);
        }
        return resolved.strip();
    }

    private void ifSet(String value, Consumer<String> setter) {
        String resolved = text(value);
        if (!resolved.isEmpty()) {
            setter.accept(resolved);
        }
    }

    /** Applies the annotation's settings to a builder that has the application's defaults. */
    @SuppressWarnings("unchecked") // A value of another type fails the attempt.
    Listener.Builder<Object> builder(Client client, Codecs codecs, Consumer<Listener.Builder<?>> defaults) {
        ValueCodec<?> codec = Objects.requireNonNullElseGet(codecs.ofTopic(topic), () -> codecs.ofParameter(valueType));
        Listener.Builder<Object> builder = client.listen(Topic.of(topic, (ValueCodec<Object>) codec), group);
        defaults.accept(builder);
        ifSet(annotation.workers(), value -> builder.workers(Integer.parseInt(value)));
        if (annotation.orderedByKey()) {
            builder.orderedByKey();
        }
        ifSet(annotation.attempts(), value -> builder.attempts(Integer.parseInt(value)));
        ifSet(annotation.backoff(), value -> builder.backoff(DurationStyle.detectAndParse(value)));
        ifSet(annotation.retryAfter(), value -> builder.retryAfter(delays(value)));
        ifSet(annotation.autoStart(), value -> builder.autoStart(startsAutomatically));
        // The rule that is added last decides.
        List<Class<? extends Throwable>> temporary = List.of(annotation.temporaryErrors());
        Stream.of(annotation.finalErrors()).forEach(builder::finalError);
        temporary.forEach(builder::temporaryError);
        Stream.of(annotation.finalErrors())
                .filter(type -> temporary.stream().anyMatch(wider -> wider.isAssignableFrom(type)))
                .forEach(builder::finalError);
        if (inbox != null) {
            builder.temporaryIf(inbox::isOutage);
        }
        ifSet(annotation.deadLetters(), builder::deadLetters);
        ifSet(annotation.executor(), value -> builder.executor(beans.getBean(value, Executor.class)));
        ifSet(annotation.stopTimeout(), value -> builder.stopTimeout(DurationStyle.detectAndParse(value)));
        return annotation.transactional() ? builder.transactional() : builder;
    }

    private static Duration[] delays(String list) {
        if (list.equals("none")) {
            return new Duration[0];
        }
        try {
            return Stream.of(list.split(",", -1))
                    .map(delay -> DurationStyle.detectAndParse(delay.strip()))
                    .toArray(Duration[]::new);
        } catch (IllegalArgumentException malformed) {
            throw new IllegalArgumentException(
                    "retryAfter must be none, or a list such as \"30s, 10m, 1h\": retryAfter=" + LogText.escape(list),
                    malformed);
        }
    }

    Listener start(Listener.Builder<Object> builder) {
        warnOfOtherThreads(annotation.transactional());
        Listener listener = batch.isPresent()
                ? builder.startBatches(batch.getAsInt(), this::handle)
                : builder.start(message -> handle(List.of(message)));
        return inbox == null ? listener : inbox.inbox().follow(listener);
    }

    private void warnOfOtherThreads(boolean isTransactional) {
        if (isTransactional && declared.getReturnType() != void.class && !hasWarned.getAndSet(true)) {
            LOG.warn(
                    "a transactional listener method returns a future, and what it sends through the template on"
                            + " another thread is outside its transaction: method={}; use Message.send there",
                    ClassUtils.getQualifiedMethodName(declared));
        }
    }

    private void handle(List<Message<Object>> messages) throws Exception {
        // Only a message shows that a bean with defaults has made the listener transactional.
        warnOfOtherThreads(messages.get(0).isTransactional());
        Observation observation = traces.ofHandler(group, messages.get(0).record());
        observation.observeChecked((Observation.CheckedRunnable<Exception>) () -> {
            if (inbox == null) {
                invoke(messages, observation);
            } else {
                inbox.handle(messages, added -> invoke(added, observation));
            }
        });
    }

    private @Nullable Object argument(Message<Object> message, Observation observation) {
        Object value = message.value();
        if (takesMessage) {
            return observation.isNoop() ? message : new TracedMessage<>(message, traces, observation);
        }
        // The codec of a Topic bean may decode one element of the list that the method takes.
        return valueType.resolve() == List.class && value != null && !(value instanceof List)
                ? new ArrayList<>(List.of(value))
                : value;
    }

    private void invoke(List<Message<Object>> messages, Observation observation) throws Exception {
        List<@Nullable Object> arguments = new ArrayList<>(messages.size());
        messages.forEach(message -> arguments.add(argument(message, observation)));
        Delivery delivery = Delivery.begin(messages.get(0));
        try (delivery) {
            Object result = method.invoke(bean, batch.isPresent() ? arguments : arguments.get(0));
            if (result instanceof Future<?> future) {
                future.get();
            } else if (result instanceof CompletionStage<?> stage) {
                stage.toCompletableFuture().get();
            }
            delivery.awaitSends();
        } catch (InvocationTargetException | ExecutionException e) {
            if (delivery.hasEndedReadOnly()) {
                ReadOnlyErrors.markAsMistake(e);
            }
            ReflectionUtils.rethrowException(Objects.requireNonNullElse(e.getCause(), e));
        }
    }
}
