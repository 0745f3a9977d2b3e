package io.tidemark.spring;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.statemachine.StateMachine;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;

/** Finds the codecs of state machines and topics: a bean of the application, or else JSON from its Jackson. */
final class Codecs {
    private static final JsonFactory TOKENS = new JsonFactory();

    /** Bounds the cache of an application that sends to ever new topics. */
    static final int TOPICS_MAX = 10_000;

    private final ListableBeanFactory beans;
    private final @Nullable ClassLoader loader;

    /** A type argument that a type gives to one of its generic supertypes. */
    private record Argument(Type owner, Class<?> generic, int index) {}

    /** Makes codecs with the application's mapper. */
    private interface Factory {
        ValueCodec<?> codec(Argument argument, boolean rejectsTrailingText);
    }

    private record Json(Factory factory, TypeIds ids) {}

    private final Map<String, Optional<ValueCodec<?>>> topicCodecs = new ConcurrentHashMap<>();
    private final Map<Class<?>, ValueCodec<?>> classCodecs = new ConcurrentHashMap<>();

    private volatile @Nullable Json json;
    private volatile boolean isPreloaded;

    Codecs(ListableBeanFactory beans, @Nullable ClassLoader loader) {
        this.beans = beans;
        this.loader = loader;
    }

    /** Creates the beans that {@link #topicFor} may need, so that it never waits for Spring's lock. */
    void preload() {
        for (Class<?> type : List.of(Topic.class, ValueCodec.class)) {
            // Up to Spring 6.1, asking only for singletons would initialize every FactoryBean.
            Stream.of(beans.getBeanNamesForType(type))
                    .filter(beans::isSingleton)
                    .forEach(beans::getBean);
        }
        findJson();
        isPreloaded = true;
    }

    /** Returns a topic with its own codec, or else with that of the value's class. Thread-safe. */
    @SuppressWarnings("unchecked") // A codec of another type fails to encode the value.
    Topic<Object> topicFor(String topic, @Nullable Object value) {
        Optional<ValueCodec<?>> ofTopic = topicCodecs.get(topic);
        if (ofTopic == null) {
            ofTopic = Optional.ofNullable(ofTopic(topic));
            if (topicCodecs.size() < TOPICS_MAX) {
                topicCodecs.put(topic, ofTopic);
            }
        }
        ValueCodec<?> codec = ofTopic.orElseGet(() -> ofClass(value == null ? byte[].class : value.getClass()));
        return Topic.of(topic, (ValueCodec<Object>) codec);
    }

    /** Finding a codec can create beans, so it does not run under the map's lock. */
    private ValueCodec<?> ofClass(Class<?> type) {
        ValueCodec<?> codec = classCodecs.get(type);
        if (codec == null) {
            ResolvableType raw = ResolvableType.forClass(type);
            codec = TypeIds.isErased(type) && inheritedBean(raw) == null ? withTypeIds(raw) : ofValues(raw);
            classCodecs.put(type, codec);
        }
        return codec;
    }

    private ValueCodec<Object> withTypeIds(ResolvableType type) {
        ResolvableType any = ResolvableType.forClass(Object.class);
        ValueCodec<Object> plain = json("the topic", type, valuesOf(type), /* rejectsTrailingText= */ false);
        ValueCodec<Object> ofCopy = json("the topic", any, valuesOf(any), /* rejectsTrailingText= */ false);
        TypeIds ids = Objects.requireNonNull(json).ids;
        return ValueCodec.of(
                value -> ids.areLostIn(value) ? ofCopy.encode(ids.copy(value)) : plain.encode(value), plain::decode);
    }

    /** Returns the codec for a type parameter of {@link StateMachine}. */
    <T> ValueCodec<T> ofMachine(Class<?> machineClass, int index) {
        ResolvableType type =
                ResolvableType.forClass(StateMachine.class, machineClass).getGeneric(index);
        if (type.resolve(Object.class) == Object.class) {
            throw new InvalidPropertiesException("the StateMachine bean does not name the types of its commands and"
                    + " results: class=" + machineClass.getName() + "; name them where it implements StateMachine,"
                    + " or define the Replicated bean yourself");
        }
        ValueCodec<T> own = bean(type);
        return own != null
                ? own
                : json(
                        "the state machine",
                        type,
                        new Argument(machineClass, StateMachine.class, index),
                        /* rejectsTrailingText= */ false);
    }

    /** Returns the codec of the {@link Topic} bean with this name, or null. */
    @Nullable
    ValueCodec<?> ofTopic(String name) {
        for (String bean : namesOf(ResolvableType.forClass(Topic.class))) {
            if (beans.getBean(bean) instanceof Topic<?> topic && topic.name().equals(name)) {
                return topic.codec();
            }
        }
        return null;
    }

    /** A search creates each FactoryBean of an unknown type, under Spring's lock. A preload has done that already. */
    private String[] namesOf(ResolvableType type) {
        return BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type, true, !isPreloaded);
    }

    /** Returns the codec for the values of a topic. Text and bytes are not JSON. */
    ValueCodec<?> ofValues(ResolvableType type) {
        ValueCodec<?> own = inheritedBean(type);
        if (own != null) {
            return own;
        } else if (type.resolve() == String.class) {
            return ValueCodec.utf8();
        } else if (type.resolve() == byte[].class) {
            return ValueCodec.bytes();
        }
        return json("the topic", type, valuesOf(type), /* rejectsTrailingText= */ false);
    }

    /**
     * Like {@link #ofValues}, for a listener method. Its list in JSON may also be one object instead of an array.
     * Jackson's {@code ACCEPT_SINGLE_VALUE_AS_ARRAY} would apply to the elements' fields too, and read
     * {@code "tags":""} as one empty tag where the application's mapper rejects it.
     */
    ValueCodec<?> ofParameter(ResolvableType type) {
        @SuppressWarnings("unchecked") // A listener only decodes.
        ValueCodec<Object> list = (ValueCodec<Object>) ofValues(type);
        if (type.resolve() != List.class || inheritedBean(type) != null) {
            return list;
        }
        ResolvableType elementType = type.getGeneric(0);
        // Of two objects in one record, the second would otherwise be dropped.
        ValueCodec<Object> element =
                json("the topic", elementType, valuesOf(elementType), /* rejectsTrailingText= */ true);
        return ValueCodec.of(list::encode, bytes -> {
            JsonToken first = null;
            try (JsonParser parser = TOKENS.createParser(bytes)) {
                first = parser.nextToken();
                return first == JsonToken.START_OBJECT
                        ? new ArrayList<>(List.of(element.decode(bytes)))
                        : list.decode(bytes);
            } catch (IOException | RuntimeException e) {
                if (first != null && first.isStructStart()) {
                    throw e;
                }
                throw new IOException("the value is not a JSON array; for a list of records, set batch", e);
            }
        });
    }

    private static Argument valuesOf(ResolvableType type) {
        return new Argument(
                ResolvableType.forClassWithGenerics(ValueCodec.class, type).getType(), ValueCodec.class, 0);
    }

    @SuppressWarnings("unchecked") // The bean has that type.
    private <T> @Nullable ValueCodec<T> bean(ResolvableType type) {
        ResolvableType wanted = ResolvableType.forClassWithGenerics(ValueCodec.class, type);
        String[] names = namesOf(wanted);
        return switch (names.length) {
            case 0 -> null;
            case 1 -> beans.getBean(names[0]) instanceof ValueCodec<?> codec ? (ValueCodec<T>) codec : null;
            default -> beans.<ValueCodec<T>>getBeanProvider(wanted).getIfAvailable();
        };
    }

    /** A sender knows only the class of a value, whereas the listener may name its interface. */
    private @Nullable ValueCodec<?> inheritedBean(ResolvableType type) {
        if (type.resolve(Object.class) == Object.class) {
            return null;
        }
        ValueCodec<?> found = bean(type);
        for (ResolvableType parent : type.getInterfaces()) {
            found = found != null ? found : inheritedBean(parent);
        }
        return found != null ? found : inheritedBean(type.getSuperType());
    }

    @SuppressWarnings("unchecked") // The argument is that type.
    private <T> ValueCodec<T> json(String user, ResolvableType type, Argument argument, boolean rejectsTrailingText) {
        Json found = findJson();
        if (found == null) {
            throw new InvalidPropertiesException(user + " has no codec: type=" + type
                    + "; add Jackson, as with spring-boot-starter-json, or define a ValueCodec bean for the type");
        }
        return (ValueCodec<T>) found.factory.codec(argument, rejectsTrailingText);
    }

    private @Nullable Json findJson() {
        if (json == null) {
            boolean has2 = ClassUtils.isPresent("com.fasterxml.jackson.databind.ObjectMapper", loader);
            boolean has3 = ClassUtils.isPresent("tools.jackson.databind.ObjectMapper", loader);
            if (has3 && (Jackson3.bean(beans) != null || !has2 || Jackson2.bean(beans) == null)) {
                json = Jackson3.of(beans);
            } else if (has2) {
                json = Jackson2.of(beans);
            }
        }
        return json;
    }

    private static <T> T orElse(@Nullable T bean, Supplier<T> otherwise) {
        return bean != null ? bean : otherwise.get();
    }

    /** Loaded only if the application has this version, as with Spring Boot 3. */
    private static final class Jackson2 {
        private Jackson2() {}

        static com.fasterxml.jackson.databind.@Nullable ObjectMapper bean(BeanFactory beans) {
            return beans.getBeanProvider(com.fasterxml.jackson.databind.ObjectMapper.class)
                    .getIfUnique();
        }

        static Json of(BeanFactory beans) {
            var mapper = orElse(bean(beans), com.fasterxml.jackson.databind.ObjectMapper::new);
            Factory factory = (argument, rejectsTrailingText) -> {
                var resolved = mapper.getTypeFactory()
                        .findTypeParameters(mapper.constructType(argument.owner), argument.generic)[argument.index];
                var reader = mapper.readerFor(resolved);
                if (rejectsTrailingText) {
                    reader = reader.with(com.fasterxml.jackson.databind.DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
                }
                return ValueCodec.<Object>of(mapper.writerFor(resolved)::writeValueAsBytes, reader::readValue);
            };
            var config = mapper.getSerializationConfig();
            Predicate<Class<?>> needsId = type -> {
                var described = config.introspectClassAnnotations(type).getClassInfo();
                return config.getDefaultTyper(described.getType()) == null
                        && config.getAnnotationIntrospector().findTypeResolver(config, described, described.getType())
                                != null;
            };
            return new Json(factory, new TypeIds(needsId, com.fasterxml.jackson.databind.node.POJONode::new));
        }
    }

    /** The same for Spring Boot 4. */
    private static final class Jackson3 {
        private Jackson3() {}

        static tools.jackson.databind.@Nullable ObjectMapper bean(BeanFactory beans) {
            return beans.getBeanProvider(tools.jackson.databind.ObjectMapper.class)
                    .getIfUnique();
        }

        static Json of(BeanFactory beans) {
            var mapper = orElse(bean(beans), tools.jackson.databind.ObjectMapper::new);
            Factory factory = (argument, rejectsTrailingText) -> {
                var resolved = mapper.getTypeFactory()
                        .findTypeParameters(mapper.constructType(argument.owner), argument.generic)[argument.index];
                var reader = mapper.readerFor(resolved);
                if (rejectsTrailingText) {
                    reader = reader.with(tools.jackson.databind.DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
                }
                return ValueCodec.<Object>of(mapper.writerFor(resolved)::writeValueAsBytes, reader::readValue);
            };
            var config = mapper.serializationConfig();
            Predicate<Class<?>> needsId = type -> {
                var described =
                        config.classIntrospectorInstance().introspectClassAnnotations(config.constructType(type));
                return config.getDefaultTyper(described.getType()) == null
                        && config.getAnnotationIntrospector().findPolymorphicTypeInfo(config, described) != null;
            };
            return new Json(factory, new TypeIds(needsId, tools.jackson.databind.node.POJONode::new));
        }
    }
}
