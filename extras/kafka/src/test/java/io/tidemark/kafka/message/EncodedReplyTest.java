package io.tidemark.kafka.message;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.transport.RawConnection;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class EncodedReplyTest {
    /** Other threads change whether a socket is writable. Only one that is full after a flush wakes its handler. */
    @Test
    void shouldStopWritingOnlyWhenAFlushMadeNoRoom() {
        for (int answers = 0; answers < 1 << 8; answers++) {
            List<String> calls = new ArrayList<>();
            boolean isWritten = EncodedReply.withoutHeader(new byte[200_000]).writeTo(socket(answers, calls));
            List<String> end = isWritten ? List.of("write") : List.of("flush", "isWritable");
            assertEquals(end, calls.subList(calls.size() - end.size(), calls.size()), "answers=" + answers);
        }
    }

    /** The bits are the successive results of {@code isWritable}. */
    private static RawConnection socket(int bits, List<String> calls) {
        int[] left = {bits};
        return (RawConnection) Proxy.newProxyInstance(
                RawConnection.class.getClassLoader(), new Class<?>[] {RawConnection.class}, (self, method, args) -> {
                    calls.add(method.getName());
                    if (!method.getName().equals("isWritable")) {
                        return null;
                    }
                    boolean isWritable = (left[0] & 1) == 1;
                    left[0] >>= 1;
                    return isWritable;
                });
    }
}
