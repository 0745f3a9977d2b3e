package io.tidemark.security.internal;

import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import java.util.Set;

/**
 * One line of a rules file.
 *
 * @param principal a normalized name, or {@code *} for every authenticated caller
 * @param rights the rights that the line names, each of which includes {@link Right#DESCRIBE}
 * @param name a name or a prefix without its {@code *}; the empty prefix for the cluster
 */
public record AccessRule(String principal, Set<Right> rights, ResourceType type, String name, boolean isPrefix) {}
