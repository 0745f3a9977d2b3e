package io.tidemark.kafka.admin;

import io.tidemark.kafka.admin.AdminOutcome.Rejection;
import io.tidemark.kafka.broker.BrokerView;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.call.KafkaOperations;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.security.internal.AccessControl;
import io.tidemark.security.internal.AccessRule;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData.AclDescription;
import org.apache.kafka.common.message.DescribeAclsResponseData.DescribeAclsResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;

/** Serves DescribeAcls from the rules file, and rejects CreateAcls and DeleteAcls. */
public final class AclHandler {
    /** Bounds the memory of a listing. */
    static final int ACLS_MAX = 50_000;

    /** Further results of a rejected change have only the error code, which bounds the reply. */
    private static final int MESSAGES_MAX = 1_000;

    private static final String WILDCARD = "*";

    private final BrokerView broker;
    private final AccessControl access;

    public AclHandler(BrokerView broker) {
        this.broker = broker;
        this.access = broker.access();
    }

    public void describe(DescribeAclsRequestData request, KafkaCall call) {
        DescribeAclsResponseData response = new DescribeAclsResponseData();
        AdminOutcome outcome = AdminOutcome.ofChecks(() -> {
            requireOnCluster(call, Right.DESCRIBE);
            // MirrorMaker and UIs take this code to mean that there is nothing to list, and fail on others.
            List<AccessRule> rules =
                    access.rules().orElseThrow(() -> new Rejection(Errors.SECURITY_DISABLED, withoutRulesFile()));
            response.setResources(matching(rules, filter(request)));
        });
        call.reply(response.setErrorCode(outcome.code()).setErrorMessage(outcome.message()));
    }

    public void create(CreateAclsRequestData request, KafkaCall call) {
        AdminOutcome outcome = rejectChange(call);
        CreateAclsResponseData response = new CreateAclsResponseData();
        for (int i = 0; i < request.creations().size(); i++) {
            response.results()
                    .add(new AclCreationResult()
                            .setErrorCode(outcome.code())
                            .setErrorMessage(i < MESSAGES_MAX ? outcome.message() : null));
        }
        call.reply(response);
    }

    public void delete(DeleteAclsRequestData request, KafkaCall call) {
        AdminOutcome outcome = rejectChange(call);
        DeleteAclsResponseData response = new DeleteAclsResponseData();
        for (int i = 0; i < request.filters().size(); i++) {
            response.filterResults()
                    .add(new DeleteAclsFilterResult()
                            .setErrorCode(outcome.code())
                            .setErrorMessage(i < MESSAGES_MAX ? outcome.message() : null));
        }
        call.reply(response);
    }

    private AdminOutcome rejectChange(KafkaCall call) {
        AdminOutcome allowed = AdminOutcome.ofChecks(() -> requireOnCluster(call, Right.ADMIN));
        if (!allowed.isOk()) {
            return allowed;
        }
        return access.rulesFile()
                .map(file -> new AdminOutcome(
                        Errors.POLICY_VIOLATION,
                        "requests cannot change the access rules: authorizer.rules.file=" + file
                                + "; edit that file on every broker, which reloads it"))
                .orElseGet(() -> new AdminOutcome(Errors.SECURITY_DISABLED, withoutRulesFile()));
    }

    private void requireOnCluster(KafkaCall call, Right right) {
        new AdminExchange(broker, call, KafkaCall.DEFAULT_TIMEOUT_MS).requireOnCluster(right);
    }

    private String withoutRulesFile() {
        return access.hasAuthorizer()
                ? "the broker has a custom authorizer, whose rules cannot be listed or changed; only those of"
                        + " authorizer.rules.file can be listed"
                : "the broker has no authorizer, so every client has all rights; to restrict them, write a rules file"
                        + " and set authorizer.rules.file";
    }

    private static AclBindingFilter filter(DescribeAclsRequestData request) {
        AclBindingFilter filter = new AclBindingFilter(
                new ResourcePatternFilter(
                        org.apache.kafka.common.resource.ResourceType.fromCode(request.resourceTypeFilter()),
                        request.resourceNameFilter(),
                        PatternType.fromCode(request.patternTypeFilter())),
                new AccessControlEntryFilter(
                        request.principalFilter(),
                        request.hostFilter(),
                        AclOperation.fromCode(request.operation()),
                        AclPermissionType.fromCode(request.permissionType())));
        if (filter.isUnknown()) {
            throw new Rejection(
                    Errors.INVALID_REQUEST,
                    "the filter has an unknown code: resourceType=" + request.resourceTypeFilter() + ", patternType="
                            + request.patternTypeFilter() + ", operation=" + request.operation()
                            + ", permissionType=" + request.permissionType());
        }
        return filter;
    }

    /** Returns the ACLs that pass the filter, each once. */
    static List<DescribeAclsResource> matching(List<AccessRule> rules, AclBindingFilter filter) {
        Map<ResourcePattern, Set<AclDescription>> found = new LinkedHashMap<>();
        int count = 0;
        for (AccessRule rule : rules) {
            ResourcePattern pattern = pattern(rule);
            if (!filter.patternFilter().matches(pattern)) {
                continue;
            }
            String principal = "User:" + rule.principal();
            for (AclOperation operation : operations(rule)) {
                var entry = new AccessControlEntry(principal, WILDCARD, operation, AclPermissionType.ALLOW);
                if (filter.entryFilter().matches(entry)
                        && found.computeIfAbsent(pattern, key -> new LinkedHashSet<>())
                                .add(description(entry))) {
                    count++;
                }
            }
            if (count > ACLS_MAX) {
                throw new Rejection(
                        Errors.INVALID_REQUEST,
                        "too many ACLs match: max=" + ACLS_MAX + "; filter by principal or resource");
            }
        }
        return found.entrySet().stream()
                .map(each -> new DescribeAclsResource()
                        .setResourceType(each.getKey().resourceType().code())
                        .setResourceName(each.getKey().name())
                        .setPatternType(each.getKey().patternType().code())
                        .setAcls(List.copyOf(each.getValue())))
                .toList();
    }

    private static AclDescription description(AccessControlEntry entry) {
        return new AclDescription()
                .setPrincipal(entry.principal())
                .setHost(entry.host())
                .setOperation(entry.operation().code())
                .setPermissionType(entry.permissionType().code());
    }

    private static ResourcePattern pattern(AccessRule rule) {
        var type = org.apache.kafka.common.resource.ResourceType.valueOf(
                rule.type() == ResourceType.TRANSACTION
                        ? "TRANSACTIONAL_ID"
                        : rule.type().name());
        if (rule.name().isEmpty()) {
            // In Kafka, the prefix * matches nothing, and the literal * everything.
            return new ResourcePattern(
                    type, rule.type() == ResourceType.CLUSTER ? Resource.CLUSTER_NAME : WILDCARD, PatternType.LITERAL);
        }
        return new ResourcePattern(type, rule.name(), rule.isPrefix() ? PatternType.PREFIXED : PatternType.LITERAL);
    }

    private static List<AclOperation> operations(AccessRule rule) {
        if (rule.rights().containsAll(EnumSet.allOf(Right.class))) {
            return List.of(AclOperation.ALL);
        }
        List<AclOperation> named = rule.rights().stream()
                .flatMap(right -> KafkaOperations.of(right, rule.type()).stream())
                .toList();
        // A right without a meaning for the resource, such as WRITE on a group, still includes DESCRIBE.
        return named.isEmpty() ? KafkaOperations.of(Right.DESCRIBE, rule.type()) : named;
    }
}
