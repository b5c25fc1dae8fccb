// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.access;

import static dev.almadia.v1.Permission.PERMISSION_CLUSTER_DESCRIBE;

import dev.almadia.broker.cluster.core.access.KafkaAccessPlanner;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.Acls;
import dev.almadia.broker.metadata.core.access.ResourceKind;
import dev.almadia.broker.metadata.core.access.Roles;
import dev.almadia.kafka.admin.AdminRequests;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.Acl;
import dev.almadia.v1.Binding;
import dev.almadia.v1.ChangeAclsRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsMatchingAcl;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Answers DescribeAcls, CreateAcls and DeleteAcls. Roles appear as ACLs too, but cannot be changed
 * here.
 */
record AclHandlers(ClusterView cluster) {
  /** Each filter is compared with all ACLs. */
  private static final int FILTERS_MAX = 1_000;

  /** If a response to DeleteAcls could get more rows, it lists each ACL only once. */
  private static final int REPEATED_ROWS_MAX = 200_000;

  private static final Map<ResourceKind, String> TYPES =
      Map.of(
          ResourceKind.TOPIC,
          "TOPIC",
          ResourceKind.GROUP,
          "GROUP",
          ResourceKind.PRODUCER,
          "TRANSACTIONAL_ID");

  CompletableFuture<DescribeAclsResponseData> describe(
      RequestContext context, DescribeAclsRequestData request) {
    requireSecurity(context);
    AclBindingFilter filter =
        new AclBindingFilter(
            new ResourcePatternFilter(
                ResourceType.fromCode(request.resourceTypeFilter()),
                request.resourceNameFilter(),
                PatternType.fromCode(request.patternTypeFilter())),
            new AccessControlEntryFilter(
                request.principalFilter(),
                request.hostFilter(),
                AclOperation.fromCode(request.operation()),
                AclPermissionType.fromCode(request.permissionType())));
    AccessImage access = cluster.image().access();
    List<AclBinding> found =
        Stream.concat(access.acls().stream(), rolesOf(access))
            .map(AclHandlers::bindingOf)
            .distinct()
            .filter(filter::matches)
            .toList();
    return CompletableFuture.completedFuture(
        new DescribeAclsResponseData()
            .setErrorMessage(null)
            .setResources(DescribeAclsResponse.aclsResources(found)));
  }

  CompletableFuture<CreateAclsResponseData> create(
      RequestContext context, CreateAclsRequestData request) {
    requireSecurity(context);
    ChangeAclsRequest.Builder change = ChangeAclsRequest.newBuilder();
    List<ApiError> errors = new ArrayList<>();
    for (var creation : request.creations()) {
      Acl acl = KafkaForms.aclOf(creation);
      Decision<?> valid = KafkaAccessPlanner.checkAcl(acl);
      if ((!acl.getDeny() && creation.permissionType() != AclPermissionType.ALLOW.code())
          || creation.host().isEmpty()
          || !PatternType.fromCode(creation.resourcePatternType()).isSpecific()) {
        errors.add(
            new ApiError(
                Errors.INVALID_REQUEST,
                "An ACL must allow or deny, have a host or *, and be on a name or a prefix."));
      } else if (valid.isRefused()) {
        errors.add(new ApiError(Errors.INVALID_REQUEST, valid.error().message()));
      } else {
        errors.add(ApiError.NONE);
        change.addAdded(acl);
      }
    }
    return send(context, change)
        .thenApply(outcome ->
            new CreateAclsResponseData()
                .setResults(
                    errors.stream()
                        .map(error -> error.isFailure() ? error : outcome)
                        .map(error ->
                            new CreateAclsResponseData.AclCreationResult()
                                .setErrorCode(error.error().code())
                                .setErrorMessage(error.message()))
                        .toList()));
  }

  CompletableFuture<DeleteAclsResponseData> delete(
      RequestContext context, DeleteAclsRequestData request) {
    requireSecurity(context);
    if (request.filters().size() > FILTERS_MAX) {
      throw Errors.INVALID_REQUEST.exception("A request may have " + FILTERS_MAX + " filters");
    }
    // As in Kafka, each filter lists its matches, also those that an earlier one has deleted.
    AccessImage before = cluster.image().access();
    boolean repeats = (long) before.acls().size() * request.filters().size() <= REPEATED_ROWS_MAX;
    return AdminRequests.eachPart(
            context,
            new DeleteAclsRequest.Builder(request).build().filters(),
            filter -> delete(context, filter, repeats ? before : cluster.image().access()),
            (filter, error) ->
                new DeleteAclsFilterResult()
                    .setErrorCode(error.error().code())
                    .setErrorMessage(error.message()))
        .thenApply(new DeleteAclsResponseData()::setFilterResults);
  }

  private CompletableFuture<DeleteAclsFilterResult> delete(
      RequestContext context, AclBindingFilter filter, AccessImage access) {
    List<AclBinding> roles =
        rolesOf(access).map(AclHandlers::bindingOf).filter(filter::matches).toList();
    // Without its denies, a role that stays would allow more than before.
    Map<Boolean, List<Acl>> byStaying =
        access.acls().stream()
            .filter(acl -> filter.matches(bindingOf(acl)))
            .collect(Collectors.partitioningBy(acl -> acl.getDeny() && !roles.isEmpty()));
    List<Acl> stored = Objects.requireNonNull(byStaying.get(false));
    ApiError isRole =
        new ApiError(
            Errors.INVALID_REQUEST,
            "This is part of a role; remove it with 'almadia access revoke'."
                + " The filter's denies stay, and its other ACLs are deleted.");
    Stream<DeleteAclsMatchingAcl> refused =
        Stream.concat(
                roles.stream(),
                Objects.requireNonNull(byStaying.get(true)).stream().map(AclHandlers::bindingOf))
            .map(row -> DeleteAclsResponse.matchingAcl(row, isRole));
    return send(context, ChangeAclsRequest.newBuilder().addAllRemoved(stored))
        .thenApply(outcome ->
            new DeleteAclsFilterResult()
                .setErrorMessage(null)
                .setMatchingAcls(
                    Stream.concat(
                            stored.stream()
                                .map(
                                    acl -> DeleteAclsResponse.matchingAcl(bindingOf(acl), outcome)),
                            refused)
                        .toList()));
  }

  private static CompletableFuture<ApiError> send(
      RequestContext context, ChangeAclsRequest.Builder change) {
    return AdminRequests.eachPart(
            context,
            List.of(change.build()),
            one ->
                context
                    .invoke(AccessServiceGrpc.getChangeAclsMethod(), one)
                    .thenApply(done -> ApiError.NONE),
            (one, error) -> AccessApis.refusal(error))
        .thenApply(all -> all.get(0));
  }

  private static void requireSecurity(RequestContext context) {
    if (context.isSecurityOff()) {
      throw Errors.SECURITY_DISABLED.exception("Security is off; see 'almadia security observe'.");
    }
  }

  private static AclBinding bindingOf(Acl acl) {
    return new AclBinding(
        new ResourcePattern(
            ResourceType.valueOf(acl.getResourceType()),
            acl.getResourceName(),
            acl.getPrefixed() ? PatternType.PREFIXED : PatternType.LITERAL),
        new AccessControlEntry(
            acl.getPrincipal(),
            Acls.hostOf(acl),
            AclOperation.valueOf(acl.getOperation()),
            acl.getDeny() ? AclPermissionType.DENY : AclPermissionType.ALLOW));
  }

  /** Each pattern of a role as an ACL with its strongest operation. */
  private static Stream<Acl> rolesOf(AccessImage access) {
    List<Acl> acls = new ArrayList<>();
    for (Binding binding : access.bindings()) {
      AccessRole role = binding.getRole();
      String operation =
          switch (role) {
            case ACCESS_ROLE_READER -> "READ";
            case ACCESS_ROLE_WRITER -> "WRITE";
            case ACCESS_ROLE_OWNER, ACCESS_ROLE_ADMIN -> "ALL";
            default -> "DESCRIBE";
          };
      Acl.Builder acl =
          Acl.newBuilder()
              .setPrincipal(Acls.userOf(binding.getPrincipal()))
              .setOperation(operation);
      for (ResourceKind kind : ResourceKind.NAMED) {
        for (String pattern : Roles.isClusterWide(role) ? List.of("*") : kind.patternsOf(binding)) {
          boolean isPrefix = pattern.length() > 1 && pattern.endsWith("*");
          acls.add(
              acl.setResourceType(Objects.requireNonNull(TYPES.get(kind)))
                  .setResourceName(isPrefix ? pattern.substring(0, pattern.length() - 1) : pattern)
                  .setPrefixed(isPrefix)
                  .build());
        }
      }
      if (Roles.includes(role, PERMISSION_CLUSTER_DESCRIBE)) {
        acls.add(
            acl.setResourceType("CLUSTER")
                .setResourceName(Acls.CLUSTER_NAME)
                .setPrefixed(false)
                .setOperation(role == AccessRole.ACCESS_ROLE_OPERATOR ? "ALTER" : operation)
                .build());
      }
    }
    return acls.stream();
  }
}
