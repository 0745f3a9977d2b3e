package io.tidemark.broker.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.replica.StoreSpace;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiskSpaceTest {
    @ParameterizedTest
    @CsvSource({
        "a laptop that is 99% full, 1000000, 500, 10000, false",
        "a disk that other programs fill, 1000000, 500, 1000, true",
        "a server that is half full, 4000000, 2000000, 1999000, false",
        "a server long before it is full, 4000000, 3400000, 599000, true",
        "a small and empty volume, 64, 0, 60, false"
    })
    void shouldWarnByTheRoomThatTheLogsHave(String what, long diskMiB, long logMiB, long roomMiB, boolean warns) {
        StoreSpace space = new StoreSpace(logMiB << 20, roomMiB << 20, 0, false);
        assertEquals(warns, DiskSpace.isNearlyFull(space, diskMiB << 20), what);
    }
}
