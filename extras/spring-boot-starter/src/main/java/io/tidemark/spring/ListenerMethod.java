package io.tidemark.spring;

import io.micrometer.observation.Observation;
import io.tidemark.client.Client;
import io.tidemark.client.Listener;
import io.tidemark.client.Message;
import io.tidemark.client.MessageHandler;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ReflectionUtils;

/** A method with {@link TidemarkListener}, as the handler of a listener. Thread-safe. */
final class ListenerMethod implements MessageHandler<Object> {
    private final ConfigurableListableBeanFactory beans;
    private final TidemarkListener annotation;
    private final Traces traces;
    private final Object bean;
    private final Method method;
    private final boolean takesMessage;
    private final ResolvableType valueType;
    private final String group;

    ListenerMethod(
            ConfigurableListableBeanFactory beans,
            Object bean,
            Method declared,
            TidemarkListener annotation,
            Traces traces) {
        this.beans = beans;
        this.annotation = annotation;
        this.traces = traces;
        this.bean = bean;
        check(declared);
        this.method = AopUtils.selectInvocableMethod(declared, bean.getClass());
        ReflectionUtils.makeAccessible(method);
        ResolvableType parameter = ResolvableType.forType(
                GenericTypeResolver.resolveType(declared.getGenericParameterTypes()[0], AopUtils.getTargetClass(bean)));
        this.takesMessage = parameter.resolve() == Message.class;
        this.valueType = takesMessage ? parameter.getGeneric(0) : parameter;
        this.group = text(annotation.group());
    }

    /** The listener would commit the offset of a method that only starts its work. */
    private static void check(Method declared) {
        Class<?> result = declared.getReturnType();
        boolean isAsync = AnnotatedElementUtils.hasAnnotation(declared, Async.class)
                || AnnotatedElementUtils.hasAnnotation(declared.getDeclaringClass(), Async.class);
        boolean isFuture = Future.class.isAssignableFrom(result) || CompletionStage.class.isAssignableFrom(result);
        if (declared.getParameterCount() != 1) {
            throw new IllegalArgumentException("it must have one parameter: the value, or a Message of it");
        } else if (!isFuture && (result != void.class || isAsync)) {
            throw new IllegalArgumentException("it must finish its work and return void, or return a future");
        }
    }

    private String text(String value) {
        String resolved = Objects.requireNonNullElse(beans.resolveEmbeddedValue(value), "");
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
        String name = text(annotation.topic());
        ValueCodec<?> codec = Objects.requireNonNullElseGet(codecs.ofTopic(name), () -> codecs.ofValues(valueType));
        Listener.Builder<Object> builder = client.listen(Topic.of(name, (ValueCodec<Object>) codec), group);
        defaults.accept(builder);
        ifSet(annotation.workers(), value -> builder.workers(Integer.parseInt(value)));
        String attempts = text(annotation.attempts());
        String backoff = text(annotation.backoff());
        if (!attempts.isEmpty() || !backoff.isEmpty()) {
            builder.attempts(
                    attempts.isEmpty() ? Listener.Builder.DEFAULT_ATTEMPTS : Integer.parseInt(attempts),
                    backoff.isEmpty() ? Listener.Builder.DEFAULT_BACKOFF : DurationStyle.detectAndParse(backoff));
        }
        ifSet(annotation.deadLetters(), builder::deadLetters);
        ifSet(annotation.executor(), value -> builder.executor(beans.getBean(value, Executor.class)));
        ifSet(annotation.stopTimeout(), value -> builder.stopTimeout(DurationStyle.detectAndParse(value)));
        return annotation.transactional() ? builder.transactional() : builder;
    }

    @Override
    public void handle(Message<Object> message) throws Exception {
        Observation observation = traces.ofHandler(group, message.record());
        observation.observeChecked((Observation.CheckedRunnable<Exception>) () -> invoke(message));
    }

    private void invoke(Message<Object> message) throws Exception {
        try (Delivery delivery = Delivery.begin(message)) {
            Object result = method.invoke(bean, takesMessage ? message : message.value());
            if (result instanceof Future<?> future) {
                future.get();
            } else if (result instanceof CompletionStage<?> stage) {
                stage.toCompletableFuture().get();
            }
            delivery.awaitSends();
        } catch (InvocationTargetException | ExecutionException e) {
            ReflectionUtils.rethrowException(Objects.requireNonNullElse(e.getCause(), e));
        }
    }
}
