package io.tidemark.spring;

import io.tidemark.statemachine.Codec;
import io.tidemark.statemachine.StateMachine;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;

/** Finds the codecs of a machine's commands and results: a bean of the application, or else JSON from its Jackson. */
final class MachineCodecs {
    private final BeanFactory beans;
    private final Class<?> machineClass;

    MachineCodecs(BeanFactory beans, StateMachine<?, ?> machine) {
        this.beans = beans;
        this.machineClass = AopProxyUtils.ultimateTargetClass(machine);
    }

    /** Returns the codec for a type parameter of {@link StateMachine}. */
    <T> Codec<T> ofParameter(int index) {
        ResolvableType type =
                ResolvableType.forClass(StateMachine.class, machineClass).getGeneric(index);
        if (type.resolve(Object.class) == Object.class) {
            throw new InvalidPropertiesException("the StateMachine bean does not name the types of its commands and"
                    + " results: class=" + machineClass.getName() + "; name them where it implements StateMachine,"
                    + " or define the Replicated bean yourself");
        }
        Codec<T> own = beans.<Codec<T>>getBeanProvider(ResolvableType.forClassWithGenerics(Codec.class, type))
                .getIfAvailable();
        if (own != null) {
            return own;
        }
        boolean has2 = isPresent("com.fasterxml.jackson.databind.ObjectMapper");
        boolean has3 = isPresent("tools.jackson.databind.ObjectMapper");
        if (has3 && (Jackson3.bean(beans) != null || !has2 || Jackson2.bean(beans) == null)) {
            return Jackson3.codec(beans, machineClass, index);
        }
        if (has2) {
            return Jackson2.codec(beans, machineClass, index);
        }
        throw new InvalidPropertiesException("the state machine has no codec: type=" + type
                + "; add Jackson, as with spring-boot-starter-json, or define a Codec bean for the type");
    }

    private boolean isPresent(String className) {
        return ClassUtils.isPresent(className, machineClass.getClassLoader());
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

        static <T> Codec<T> codec(BeanFactory beans, Class<?> machineClass, int index) {
            var mapper = orElse(bean(beans), com.fasterxml.jackson.databind.ObjectMapper::new);
            var resolved = mapper.getTypeFactory()
                    .findTypeParameters(mapper.constructType(machineClass), StateMachine.class)[index];
            var reader = mapper.readerFor(resolved);
            return Codec.of(mapper.writerFor(resolved)::writeValueAsBytes, reader::readValue);
        }
    }

    /** The same for Spring Boot 4. */
    private static final class Jackson3 {
        private Jackson3() {}

        static tools.jackson.databind.@Nullable ObjectMapper bean(BeanFactory beans) {
            return beans.getBeanProvider(tools.jackson.databind.ObjectMapper.class)
                    .getIfUnique();
        }

        static <T> Codec<T> codec(BeanFactory beans, Class<?> machineClass, int index) {
            var mapper = orElse(bean(beans), tools.jackson.databind.ObjectMapper::new);
            var resolved = mapper.getTypeFactory()
                    .findTypeParameters(mapper.constructType(machineClass), StateMachine.class)[index];
            var reader = mapper.readerFor(resolved);
            return Codec.of(mapper.writerFor(resolved)::writeValueAsBytes, reader::readValue);
        }
    }
}
