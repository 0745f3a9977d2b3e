package io.tidemark.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import io.tidemark.client.ValueCodec;
import io.tidemark.spring.OrderEvents.Cancelled;
import io.tidemark.spring.OrderEvents.Event;
import io.tidemark.spring.OrderEvents.Placed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.core.ResolvableType;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.BasicPolymorphicTypeValidator;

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

    static Stream<Arguments> containers() {
        Event placed = new Placed("a", 1);
        Event cancelled = new Cancelled("a");
        ResolvableType list = generic(List.class, Event.class);
        List<Event> withNull = Arrays.asList(placed, null, cancelled);
        return mappers()
                .flatMap(mapper -> Stream.of(
                        Arguments.of(mapper, List.of(placed, cancelled), list, null),
                        Arguments.of(mapper, withNull, list, null),
                        Arguments.of(mapper, List.of(placed), generic(List.class, Placed.class), null),
                        Arguments.of(mapper, Set.of(placed, cancelled), generic(Set.class, Event.class), null),
                        Arguments.of(mapper, new Object[] {placed, cancelled}, list, List.of(placed, cancelled)),
                        Arguments.of(mapper, new Event[] {placed}, list, List.of(placed)),
                        Arguments.of(mapper, new HashMap<>(Map.of(1, placed)).values(), list, List.of(placed)),
                        Arguments.of(mapper, Optional.of(placed), generic(Event.class), placed),
                        Arguments.of(mapper, List.of(Optional.of(placed)), list, List.of(placed)),
                        Arguments.of(
                                mapper,
                                Map.of("event", placed, "count", 2),
                                generic(Counted.class),
                                new Counted(placed, 2)),
                        Arguments.of(
                                mapper,
                                Map.of(7, withNull),
                                ResolvableType.forClassWithGenerics(Map.class, generic(Integer.class), list),
                                null)));
    }

    record Counted(Event event, int count) {}

    @ParameterizedTest
    @MethodSource("containers")
    void shouldKeepTheTypeIdsOfElements(Object mapper, Object sent, ResolvableType parameter, Object expected)
            throws IOException {
        Object read =
                codecs(mapper).ofParameter(parameter).decode(json(mapper, sent).getBytes(UTF_8));
        assertEquals(expected == null ? sent : expected, read);
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.WRAPPER_OBJECT)
    interface Named {}

    @Test
    void shouldKeepTheTypeIdsOfMixIns() {
        for (Object mapper : List.of(
                new com.fasterxml.jackson.databind.ObjectMapper().addMixIn(Fruit.class, Named.class),
                JsonMapper.builder().addMixIn(Fruit.class, Named.class).build())) {
            assertEquals("[{\"CodecsTest$Fruit\":{\"name\":\"fig\"}}]", json(mapper, List.of(new Fruit("fig"))));
        }
    }

    @SuppressWarnings("serial")
    static final class Page<T> extends ArrayList<T> {
        @JsonValue
        int count() {
            return size();
        }
    }

    @ParameterizedTest
    @MethodSource("mappers")
    void shouldKeepTheShapeOfAGenericContainerOfTheApplication(Object mapper) {
        Page<Event> page = new Page<>();
        page.add(new Cancelled("a"));
        assertEquals("1", json(mapper, page));
    }

    @SuppressWarnings("serial")
    static final class Summary extends ArrayList<Event> {
        @JsonValue
        int count() {
            return size();
        }
    }

    @ParameterizedTest
    @MethodSource("mappers")
    void shouldLeaveAContainerThatNamesItsElementsToTheMapper(Object mapper) {
        Summary summary = new Summary();
        summary.add(new Cancelled("a"));
        assertEquals("[1,{\"name\":\"fig\"}]", json(mapper, List.of(summary, new Fruit("fig"))));
    }

    @Test
    void shouldLeaveDefaultTypingToTheMapper() throws IOException {
        Object events = new ArrayList<>(List.of(new Cancelled("a")));
        var two = new com.fasterxml.jackson.databind.ObjectMapper();
        two.activateDefaultTyping(two.getPolymorphicTypeValidator());
        assertEquals(two.writeValueAsString(events), json(two, events));
        var three = JsonMapper.builder()
                .activateDefaultTyping(BasicPolymorphicTypeValidator.builder().build())
                .build();
        assertEquals(three.writeValueAsString(events), json(three, events));
    }

    private static String json(Object mapper, Object value) {
        return new String(
                codecs(mapper).topicFor("t", value).record(null, value).value(), UTF_8);
    }

    private static ResolvableType generic(Class<?> type, Class<?>... arguments) {
        return ResolvableType.forClassWithGenerics(type, arguments);
    }

    private static ValueCodec<?> listOf(Class<?> element, Object mapper) {
        return codecs(mapper).ofParameter(generic(List.class, element));
    }

    private static Codecs codecs(Object mapper) {
        var beans = new DefaultListableBeanFactory();
        beans.registerSingleton("mapper", mapper);
        return new Codecs(beans, null);
    }
}
