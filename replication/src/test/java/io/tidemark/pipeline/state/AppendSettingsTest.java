package io.tidemark.pipeline.state;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.LogConfig;
import org.junit.jupiter.api.Test;

class AppendSettingsTest {
    private final AppendSettings settings =
            new AppendSettings(LogConfig.builder().build());

    @Test
    void shouldKeepAnEpochThatTheSameLeaderFollows() {
        settings.onRole(0, true);
        settings.onRole(1, true);
        assertFalse(settings.isReplaced(0));
    }

    @Test
    void shouldNotReviveAReplacedEpochWhenTheLeadershipReturns() {
        settings.onRole(0, true);
        settings.onRole(1, false);
        assertTrue(settings.isReplaced(0));
        settings.onRole(2, true);
        assertTrue(settings.isReplaced(0));
        assertFalse(settings.isReplaced(2));
    }

    @Test
    void shouldNeverRejectTheEpochOfTheLatestLeadership() {
        settings.onRole(5, false);
        settings.onRole(3, true);
        assertFalse(settings.isReplaced(3));
    }
}
