package io.tidemark.tools.cli;

import io.tidemark.broker.internal.BrokerSetting;
import java.util.Collections;
import java.util.Enumeration;
import java.util.ResourceBundle;
import org.jspecify.annotations.Nullable;

/** Gives an option whose description is <code>${bundle:KEY}</code> the description of that broker key. */
public final class BrokerKeyHelp extends ResourceBundle {
    @Override
    protected @Nullable Object handleGetObject(String key) {
        // picocli uses a description as a format string.
        return BrokerSetting.helpOf(key).map(help -> help.replace("%", "%%")).orElse(null);
    }

    /** Lists nothing, so that building the parser does not load the broker's classes. */
    @Override
    public Enumeration<String> getKeys() {
        return Collections.emptyEnumeration();
    }
}
