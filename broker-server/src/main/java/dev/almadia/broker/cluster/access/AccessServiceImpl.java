// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.access;

import com.google.protobuf.MessageLite;
import dev.almadia.broker.cluster.BrokerStatuses;
import dev.almadia.broker.cluster.ControlParts;
import dev.almadia.broker.cluster.access.AccessProposer.Plan;
import dev.almadia.broker.cluster.core.access.AccessPlanner;
import dev.almadia.broker.cluster.core.access.AccessQueries;
import dev.almadia.broker.cluster.core.access.Administrators;
import dev.almadia.broker.cluster.core.access.BindingPlanner;
import dev.almadia.broker.cluster.core.access.KafkaAccessPlanner;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.Acls;
import dev.almadia.broker.metadata.core.access.ApiTokens;
import dev.almadia.broker.metadata.core.access.Passwords;
import dev.almadia.broker.metadata.core.access.Principals;
import dev.almadia.broker.metadata.core.access.StoredKey;
import dev.almadia.broker.metadata.core.topics.Page;
import dev.almadia.broker.metadata.core.topics.PageRules;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.security.audit.AuditLog;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.broker.transport.grpc.PageBytes;
import dev.almadia.internal.v1.StoredPassword;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.Acl;
import dev.almadia.v1.ApiKey;
import dev.almadia.v1.Binding;
import dev.almadia.v1.BrokerCertificate;
import dev.almadia.v1.ChangeAclsRequest;
import dev.almadia.v1.ChangeAclsResponse;
import dev.almadia.v1.CreateApiKeyRequest;
import dev.almadia.v1.CreateApiKeyResponse;
import dev.almadia.v1.DeleteApiKeyRequest;
import dev.almadia.v1.DeleteApiKeyResponse;
import dev.almadia.v1.DeleteQuotaRequest;
import dev.almadia.v1.DeleteQuotaResponse;
import dev.almadia.v1.ExplainAccessRequest;
import dev.almadia.v1.ExplainAccessResponse;
import dev.almadia.v1.GetSecurityReportRequest;
import dev.almadia.v1.GetSecurityReportResponse;
import dev.almadia.v1.GetSecurityRequest;
import dev.almadia.v1.GetSecurityResponse;
import dev.almadia.v1.GrantRoleRequest;
import dev.almadia.v1.GrantRoleResponse;
import dev.almadia.v1.ListAclsRequest;
import dev.almadia.v1.ListAclsResponse;
import dev.almadia.v1.ListApiKeysRequest;
import dev.almadia.v1.ListApiKeysResponse;
import dev.almadia.v1.ListBindingsRequest;
import dev.almadia.v1.ListBindingsResponse;
import dev.almadia.v1.ListQuotasRequest;
import dev.almadia.v1.ListQuotasResponse;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.RefuseCertificateRequest;
import dev.almadia.v1.RefuseCertificateResponse;
import dev.almadia.v1.RevokeRoleRequest;
import dev.almadia.v1.RevokeRoleResponse;
import dev.almadia.v1.ScramMechanism;
import dev.almadia.v1.SetPasswordRequest;
import dev.almadia.v1.SetPasswordResponse;
import dev.almadia.v1.SetQuotaRequest;
import dev.almadia.v1.SetQuotaResponse;
import dev.almadia.v1.SetSecurityModeRequest;
import dev.almadia.v1.SetSecurityModeResponse;
import dev.almadia.v1.WhoAmIRequest;
import dev.almadia.v1.WhoAmIResponse;
import io.grpc.BindableService;
import io.grpc.stub.StreamObserver;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Implements AccessService. Queries use the local metadata, and changes go to the metadata leader.
 * Any thread.
 */
public final class AccessServiceImpl extends AccessServiceGrpc.AccessServiceImplBase {
  /** Joins the parts of a sort key. It sorts before every character of a name. */
  private static final String SEPARATOR = "\n";

  private final BrokerContext context;
  private final Administrators admins;
  private final BrokerStatuses statuses;
  private final BrokerAccessCalls brokers;
  private final AccessProposer proposer;

  public AccessServiceImpl(ControlParts parts, AuditLog audit) {
    this.context = parts.context();
    this.admins = new Administrators(context.access().admins());
    this.statuses = new BrokerStatuses(parts);
    this.brokers = new BrokerAccessCalls(parts, audit);
    this.proposer = new AccessProposer(parts, admins, brokers);
  }

  /** The service that other brokers call; for the internal port only. */
  public BindableService forBrokers() {
    return brokers;
  }

  @Override
  public void whoAmI(WhoAmIRequest request, StreamObserver<WhoAmIResponse> out) {
    Answers.send(out, AccessQueries.whoAmI(access(), admins, CallContext.current().caller()));
  }

  @Override
  public void grantRole(GrantRoleRequest request, StreamObserver<GrantRoleResponse> out) {
    proposer.serve(
        AccessServiceGrpc.getGrantRoleMethod(),
        request,
        out,
        Plan.of(access -> BindingPlanner.grant(access, request.getBinding())),
        done ->
            GrantRoleResponse.newBuilder()
                .setBinding(
                    Objects.requireNonNull(BindingPlanner.find(done.after(), request.getBinding())))
                .setChanged(done.isChanged())
                .addAllUnconfirmedBrokerIds(done.unconfirmed())
                .build());
  }

  @Override
  public void revokeRole(RevokeRoleRequest request, StreamObserver<RevokeRoleResponse> out) {
    String principal = Principals.normalize(request.getBinding().getPrincipal());
    proposer.serve(
        AccessServiceGrpc.getRevokeRoleMethod(),
        request,
        out,
        Plan.of(access -> BindingPlanner.revoke(access, request.getBinding())),
        done ->
            RevokeRoleResponse.newBuilder()
                .addAllBindings(done.after().bindingsOf(principal))
                .setChanged(done.isChanged())
                .addAllUnconfirmedBrokerIds(done.unconfirmed())
                .build());
  }

  @Override
  public void listBindings(ListBindingsRequest request, StreamObserver<ListBindingsResponse> out) {
    List<Binding> all =
        request.getPrincipal().isEmpty()
            ? access().bindings()
            : access().bindingsOf(AccessQueries.principalOf(request.getPrincipal()).value());
    Page<Binding> page =
        page(
            all,
            binding -> binding.getPrincipal() + SEPARATOR + binding.getRoleValue(),
            request.getPageSize(),
            request.getPageToken());
    Answers.send(
        out,
        ListBindingsResponse.newBuilder()
            .addAllBindings(page.items())
            .setNextPageToken(page.nextPageToken())
            .build());
  }

  @Override
  public void explainAccess(
      ExplainAccessRequest request, StreamObserver<ExplainAccessResponse> out) {
    Answers.send(out, AccessQueries.explain(access(), admins, request).value());
  }

  @Override
  public void createApiKey(CreateApiKeyRequest request, StreamObserver<CreateApiKeyResponse> out) {
    String token = ApiTokens.format(context.secureRandom(ApiTokens.RANDOM_BYTES));
    String id = Objects.requireNonNull(ApiTokens.idOf(token));
    proposer.serve(
        AccessServiceGrpc.getCreateApiKeyMethod(),
        request,
        out,
        Plan.of(access -> AccessPlanner.createKey(access, request, token, context.wallMillis())),
        done ->
            CreateApiKeyResponse.newBuilder()
                .setKey(Objects.requireNonNull(done.after().key(id)).toProto())
                .setToken(token)
                .addAllUnconfirmedBrokerIds(done.unconfirmed())
                .build());
  }

  @Override
  public void deleteApiKey(DeleteApiKeyRequest request, StreamObserver<DeleteApiKeyResponse> out) {
    proposer.serve(
        AccessServiceGrpc.getDeleteApiKeyMethod(),
        request,
        out,
        Plan.of(access -> AccessPlanner.deleteKeys(access, request)),
        done ->
            DeleteApiKeyResponse.newBuilder()
                .addAllKeys(AccessPlanner.selectKeys(done.before(), request))
                .addAllUnconfirmedBrokerIds(done.unconfirmed())
                .build());
  }

  @Override
  public void listApiKeys(ListApiKeysRequest request, StreamObserver<ListApiKeysResponse> out) {
    Page<ApiKey> page =
        page(
            access().keys().stream().map(StoredKey::toProto).toList(),
            key -> key.getName() + SEPARATOR + key.getId(),
            request.getPageSize(),
            request.getPageToken());
    Answers.send(
        out,
        ListApiKeysResponse.newBuilder()
            .addAllKeys(page.items())
            .addAllPasswordNames(
                request.getPageToken().isEmpty()
                    ? access().passwords().stream().map(StoredPassword::getName).distinct().toList()
                    : List.of())
            .setNextPageToken(page.nextPageToken())
            .build());
  }

  @Override
  public void setPassword(SetPasswordRequest request, StreamObserver<SetPasswordResponse> out) {
    String id = HexFormat.of().formatHex(context.secureRandom(Long.BYTES));
    proposer.serve(
        AccessServiceGrpc.getSetPasswordMethod(),
        request,
        out,
        image ->
            context
                .readPool()
                .supply(() -> KafkaAccessPlanner.setPassword(image, salted(image, request), id)),
        done ->
            SetPasswordResponse.newBuilder()
                // Callers take false to mean that the user has no password.
                .setChanged(
                    done.isChanged()
                        || !request.getPassword().isEmpty()
                        || request.getSaltedCount() > 0)
                .addAllUnconfirmedBrokerIds(done.unconfirmed())
                .build());
  }

  private SetPasswordRequest salted(MetadataImage image, SetPasswordRequest request) {
    SetPasswordRequest.Builder salted = request.toBuilder();
    for (ScramMechanism mechanism :
        request.getPassword().isEmpty() ? List.<ScramMechanism>of() : Passwords.MECHANISMS) {
      salted.addSalted(
          KafkaAccessPlanner.salt(
              image.access(), request, mechanism, context.secureRandom(Passwords.SALT_BYTES)));
    }
    return salted.build();
  }

  @Override
  public void changeAcls(ChangeAclsRequest request, StreamObserver<ChangeAclsResponse> out) {
    proposer.serve(
        AccessServiceGrpc.getChangeAclsMethod(),
        request,
        out,
        image -> CompletableFuture.completedFuture(KafkaAccessPlanner.changeAcls(image, request)),
        done ->
            ChangeAclsResponse.newBuilder()
                .setChanged(done.isChanged())
                .addAllUnconfirmedBrokerIds(done.unconfirmed())
                .build());
  }

  @Override
  public void listAcls(ListAclsRequest request, StreamObserver<ListAclsResponse> out) {
    List<Acl> all =
        request.getPrincipal().isEmpty()
            ? access().acls()
            : AccessQueries.aclsConcerning(
                access(), AccessQueries.principalOf(request.getPrincipal()).value());
    Page<Acl> page = page(all, Acls::keyOf, request.getPageSize(), request.getPageToken());
    Answers.send(
        out,
        ListAclsResponse.newBuilder()
            .addAllAcls(page.items())
            .setNextPageToken(page.nextPageToken())
            .build());
  }

  @Override
  public void setQuota(SetQuotaRequest request, StreamObserver<SetQuotaResponse> out) {
    String principal = Principals.normalize(request.getQuota().getPrincipal());
    proposer.serve(
        AccessServiceGrpc.getSetQuotaMethod(),
        request,
        out,
        Plan.of(access -> AccessPlanner.setQuota(access, request.getQuota())),
        done ->
            SetQuotaResponse.newBuilder()
                .setQuota(request.getQuota().toBuilder().setPrincipal(principal))
                .addAllUnconfirmedBrokerIds(done.unconfirmed())
                .build());
  }

  @Override
  public void deleteQuota(DeleteQuotaRequest request, StreamObserver<DeleteQuotaResponse> out) {
    proposer.serve(
        AccessServiceGrpc.getDeleteQuotaMethod(),
        request,
        out,
        Plan.of(access -> AccessPlanner.deleteQuota(access, request.getPrincipal())),
        done ->
            DeleteQuotaResponse.newBuilder()
                .setChanged(done.isChanged())
                .addAllUnconfirmedBrokerIds(done.unconfirmed())
                .build());
  }

  @Override
  public void listQuotas(ListQuotasRequest request, StreamObserver<ListQuotasResponse> out) {
    Page<PrincipalQuota> page =
        page(
            access().quotas(),
            PrincipalQuota::getPrincipal,
            request.getPageSize(),
            request.getPageToken());
    Answers.send(
        out,
        ListQuotasResponse.newBuilder()
            .addAllQuotas(page.items())
            .setNextPageToken(page.nextPageToken())
            .build());
  }

  @Override
  public void getSecurity(GetSecurityRequest request, StreamObserver<GetSecurityResponse> out) {
    Answers.sendWhenDone(
        out, certificates().thenApply(inUse -> AccessQueries.security(context.image(), inUse)));
  }

  @Override
  public void setSecurityMode(
      SetSecurityModeRequest request, StreamObserver<SetSecurityModeResponse> out) {
    proposer.serve(
        AccessServiceGrpc.getSetSecurityModeMethod(),
        request,
        out,
        image ->
            brokers.report().thenApply(report -> AccessPlanner.setMode(image, request, report)),
        done ->
            SetSecurityModeResponse.newBuilder()
                .setPreviousMode(done.before().mode())
                .addAllUnconfirmedBrokerIds(done.unconfirmed())
                .build());
  }

  @Override
  public void getSecurityReport(
      GetSecurityReportRequest request, StreamObserver<GetSecurityReportResponse> out) {
    Answers.sendWhenDone(out, brokers.report());
  }

  @Override
  public void refuseCertificate(
      RefuseCertificateRequest request, StreamObserver<RefuseCertificateResponse> out) {
    proposer.serve(
        AccessServiceGrpc.getRefuseCertificateMethod(),
        request,
        out,
        image ->
            certificates()
                .thenApply(inUse -> AccessPlanner.refuseCertificate(image, request, inUse)),
        done ->
            RefuseCertificateResponse.newBuilder()
                .setChanged(done.isChanged())
                .addAllUnconfirmedBrokerIds(done.unconfirmed())
                .build());
  }

  private AccessImage access() {
    return context.image().access();
  }

  /** The certificates of the brokers that respond, by broker id. */
  private CompletableFuture<Map<Integer, BrokerCertificate>> certificates() {
    return statuses
        .ask()
        .thenApply(answers -> {
          Map<Integer, BrokerCertificate> inUse = new TreeMap<>();
          answers.forEach((id, status) -> inUse.put(id, status.getCertificate()));
          return inUse;
        });
  }

  /** The items after the token, in the order of their keys. A token encodes a page's last key. */
  private <T extends MessageLite> Page<T> page(
      List<T> all, Function<T, String> keyOf, int size, String token) {
    PageBytes.checkSize(size);
    NavigableMap<String, T> sorted = new TreeMap<>();
    all.forEach(item -> sorted.put(keyOf.apply(item), item));
    List<T> rest = List.copyOf(sorted.tailMap(decode(token), false).values());
    int count =
        new PageBytes(GrpcServers.SEND_BYTES_MAX)
            .count(rest, size == 0 ? PageRules.SIZE_DEFAULT : size);
    String lastKey = count < rest.size() ? keyOf.apply(rest.get(count - 1)) : "";
    return new Page<>(
        rest.subList(0, count),
        Base64.getUrlEncoder().encodeToString(lastKey.getBytes(StandardCharsets.UTF_8)));
  }

  private static String decode(String token) {
    try {
      return new String(Base64.getUrlDecoder().decode(token), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      throw new BrokerException(PageRules.badToken(token));
    }
  }
}
