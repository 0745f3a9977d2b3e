package io.tidemark.security.internal;

import io.tidemark.security.Principal;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.text.LogText;
import java.util.Locale;

/** The text of a denial, which is the same in replies, exceptions and logs. */
public final class Denials {
    private Denials() {}

    public static String text(Principal principal, Right right, ResourceType type, String name) {
        String resource = type == ResourceType.CLUSTER
                ? "resource=cluster"
                : type.name().toLowerCase(Locale.ROOT) + "=" + LogText.escape(name);
        return "not authorized: principal=" + LogText.escape(principal) + ", right=" + right + ", " + resource
                + (right == Right.DESCRIBE ? "; grant DESCRIBE, or another right, which includes it" : "");
    }
}
