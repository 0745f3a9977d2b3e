package io.tidemark.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ValueCodec;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.core.ResolvableType;

final class CodecsTest {
    record Fruit(String name) {}

    static Stream<Object> mappers() {
        return Stream.of(new com.fasterxml.jackson.databind.ObjectMapper(), new tools.jackson.databind.ObjectMapper());
    }

    @ParameterizedTest
    @MethodSource("mappers")
    void shouldReadAnArrayOrOneObjectAsAList(Object mapper) throws IOException {
        String object = "{\"name\":\"açaí\"}";
        for (String value : List.of(object, "[" + object + "]", "\uFEFF " + object + "\r\n")) {
            assertEquals(List.of(new Fruit("açaí")), listOf(Fruit.class, mapper).decode(value.getBytes(UTF_8)));
        }
    }

    @ParameterizedTest
    @MethodSource("mappers")
    void shouldSuggestABatchForPlainText(Object mapper) {
        ValueCodec<?> codec = listOf(String.class, mapper);
        for (String value : List.of("pears", "42 pears")) {
            IOException failure = assertThrows(IOException.class, () -> codec.decode(value.getBytes(UTF_8)));
            assertTrue(failure.getMessage().endsWith("set batch"), failure::getMessage);
        }
    }

    record Basket(List<String> tags) {}

    @ParameterizedTest
    @MethodSource("mappers")
    void shouldStayAsStrictAsTheMapperAndDropNoObject(Object mapper) {
        ValueCodec<?> codec = listOf(Basket.class, mapper);
        for (String value : List.of("{\"tags\":\"ripe\"}", "[{\"tags\":\"ripe\"}]", "{}\n{}")) {
            Exception failure = assertThrows(Exception.class, () -> codec.decode(value.getBytes(UTF_8)));
            assertFalse(failure.getMessage().contains("set batch"), failure::getMessage);
        }
    }

    private static ValueCodec<?> listOf(Class<?> element, Object mapper) {
        var beans = new DefaultListableBeanFactory();
        beans.registerSingleton("mapper", mapper);
        return new Codecs(beans, null).ofParameter(ResolvableType.forClassWithGenerics(List.class, element));
    }
}
