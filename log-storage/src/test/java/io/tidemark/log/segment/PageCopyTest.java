package io.tidemark.log.segment;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.memory.Buffers;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A truncated file makes only its last pages fault, so this test drops the stores to one page at a time. */
class PageCopyTest {
    private static final int PAGE = 4096;
    private static final int PAGES = 6;

    @ParameterizedTest
    @ValueSource(bytes = {0, 1, -1})
    void shouldNoticeEveryPageAfterTheFirstThatTakesNoStores(byte content) {
        for (final int at : new int[] {0, 13, PAGE - 3}) {
            for (final int end : new int[] {(PAGES - 1) * PAGE + 1, (PAGES - 1) * PAGE + 100, PAGES * PAGE}) {
                final byte[] source = new byte[end - at];
                Arrays.fill(source, content);
                for (int lost = 1; lost <= PAGES; lost++) {
                    assertEquals(
                            lost == PAGES,
                            PageCopy.copy(Buffers.wrap(source), 0, losing(lost), at, source.length),
                            "at=" + at + ", end=" + end + ", lost=" + lost);
                }
            }
        }
    }

    private static MutableDirectBuffer losing(int page) {
        final byte[] bytes = new byte[(PAGES + 1) * PAGE];
        final MutableDirectBuffer real = Buffers.wrap(bytes);
        return (MutableDirectBuffer) Proxy.newProxyInstance(
                PageCopyTest.class.getClassLoader(),
                new Class<?>[] {MutableDirectBuffer.class},
                (proxy, method, arguments) -> {
                    final Object result = method.invoke(real, arguments);
                    Arrays.fill(bytes, page * PAGE, (page + 1) * PAGE, (byte) 0);
                    return result;
                });
    }
}
