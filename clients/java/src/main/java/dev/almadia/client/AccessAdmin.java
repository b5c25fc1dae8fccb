// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.Acl;
import dev.almadia.v1.ApiKey;
import dev.almadia.v1.Binding;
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
import dev.almadia.v1.Permission;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.RefuseCertificateRequest;
import dev.almadia.v1.RefuseCertificateResponse;
import dev.almadia.v1.RevokeRoleRequest;
import dev.almadia.v1.RevokeRoleResponse;
import dev.almadia.v1.ScramMechanism;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.SetPasswordRequest;
import dev.almadia.v1.SetPasswordResponse;
import dev.almadia.v1.SetQuotaRequest;
import dev.almadia.v1.SetQuotaResponse;
import dev.almadia.v1.SetSecurityModeRequest;
import dev.almadia.v1.SetSecurityModeResponse;
import dev.almadia.v1.WhoAmIRequest;
import dev.almadia.v1.WhoAmIResponse;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;

/**
 * Manages roles, API keys, quotas and the security mode; see {@link AlmadiaClient#access}.
 * Thread-safe. Each request blocks for at most the client's timeout, and throws {@link
 * AlmadiaException} on failure. Lists read all pages.
 */
public final class AccessAdmin {
  private static final Duration ATTEMPT = Duration.ofSeconds(5);

  private final UnaryCalls calls;
  private final Duration timeout;

  AccessAdmin(UnaryCalls calls, Duration timeout) {
    this.calls = calls;
    this.timeout = timeout;
  }

  /** Returns this client's principal and roles. */
  public WhoAmIResponse whoAmI() {
    return read(AccessServiceGrpc.getWhoAmIMethod(), WhoAmIRequest.getDefaultInstance());
  }

  /** Gives a principal a role, or adds patterns to a role that it has. */
  public GrantRoleResponse grant(Binding binding) {
    return write(
        AccessServiceGrpc.getGrantRoleMethod(),
        GrantRoleRequest.newBuilder().setBinding(binding).build());
  }

  /** Removes patterns. Without patterns it removes the role; without a role, all roles. */
  public RevokeRoleResponse revoke(Binding binding) {
    return write(
        AccessServiceGrpc.getRevokeRoleMethod(),
        RevokeRoleRequest.newBuilder().setBinding(binding).build());
  }

  /** Lists one principal's bindings, or all if the principal is empty. */
  public List<Binding> bindings(String principal) {
    return Pages.readAll(
        token ->
            read(
                AccessServiceGrpc.getListBindingsMethod(),
                ListBindingsRequest.newBuilder()
                    .setPrincipal(principal)
                    .setPageToken(token)
                    .build()),
        ListBindingsResponse::getBindingsList,
        ListBindingsResponse::getNextPageToken);
  }

  /** Says whether a principal has a permission. The resource is empty for the cluster. */
  public ExplainAccessResponse explain(String principal, Permission permission, String resource) {
    return explain(
        ExplainAccessRequest.newBuilder()
            .setPrincipal(principal)
            .setPermission(permission)
            .setResource(resource)
            .build());
  }

  /** As above, for a caller with a host or a subject, or for one of Kafka's operations. */
  public ExplainAccessResponse explain(ExplainAccessRequest request) {
    return read(AccessServiceGrpc.getExplainAccessMethod(), request);
  }

  /** Creates an API key. With a lifetime of zero it never expires. */
  public CreateApiKeyResponse createKey(String name, Duration lifetime) {
    return write(
        AccessServiceGrpc.getCreateApiKeyMethod(),
        CreateApiKeyRequest.newBuilder().setName(name).setLifetimeMs(lifetime.toMillis()).build());
  }

  /** Deletes one key of a name, or all of them if the id is empty. */
  public DeleteApiKeyResponse deleteKey(String name, String id) {
    return write(
        AccessServiceGrpc.getDeleteApiKeyMethod(),
        DeleteApiKeyRequest.newBuilder().setName(name).setId(id).build());
  }

  /** Sets the password of a user, whose principal is {@code key:NAME}. */
  public SetPasswordResponse setPassword(String name, String password) {
    return write(
        AccessServiceGrpc.getSetPasswordMethod(),
        SetPasswordRequest.newBuilder().setName(name).setPassword(password).build());
  }

  /** Removes the password of a user. */
  public SetPasswordResponse removePassword(String name) {
    return write(
        AccessServiceGrpc.getSetPasswordMethod(),
        SetPasswordRequest.newBuilder()
            .setName(name)
            .addRemoved(ScramMechanism.SCRAM_MECHANISM_SHA_256)
            .addRemoved(ScramMechanism.SCRAM_MECHANISM_SHA_512)
            .build());
  }

  /** Lists the users that have a password. */
  public List<String> passwordNames() {
    return read(
            AccessServiceGrpc.getListApiKeysMethod(),
            ListApiKeysRequest.newBuilder().setPageSize(1).build())
        .getPasswordNamesList();
  }

  /** Lists Kafka's ACLs of a principal, or all if it is empty. */
  public List<Acl> acls(String principal) {
    return Pages.readAll(
        token ->
            read(
                AccessServiceGrpc.getListAclsMethod(),
                ListAclsRequest.newBuilder().setPrincipal(principal).setPageToken(token).build()),
        ListAclsResponse::getAclsList,
        ListAclsResponse::getNextPageToken);
  }

  /** Adds and removes Kafka's ACLs, all or none. */
  public ChangeAclsResponse changeAcls(List<Acl> added, List<Acl> removed) {
    return write(
        AccessServiceGrpc.getChangeAclsMethod(),
        ChangeAclsRequest.newBuilder().addAllAdded(added).addAllRemoved(removed).build());
  }

  /** Lists the API keys, without their secrets. */
  public List<ApiKey> keys() {
    return Pages.readAll(
        token ->
            read(
                AccessServiceGrpc.getListApiKeysMethod(),
                ListApiKeysRequest.newBuilder().setPageToken(token).build()),
        ListApiKeysResponse::getKeysList,
        ListApiKeysResponse::getNextPageToken);
  }

  /** Replaces a principal's quota. */
  public SetQuotaResponse setQuota(PrincipalQuota quota) {
    return write(
        AccessServiceGrpc.getSetQuotaMethod(),
        SetQuotaRequest.newBuilder().setQuota(quota).build());
  }

  /** Removes a principal's quota. */
  public DeleteQuotaResponse deleteQuota(String principal) {
    return write(
        AccessServiceGrpc.getDeleteQuotaMethod(),
        DeleteQuotaRequest.newBuilder().setPrincipal(principal).build());
  }

  /** Lists the quotas. */
  public List<PrincipalQuota> quotas() {
    return Pages.readAll(
        token ->
            read(
                AccessServiceGrpc.getListQuotasMethod(),
                ListQuotasRequest.newBuilder().setPageToken(token).build()),
        ListQuotasResponse::getQuotasList,
        ListQuotasResponse::getNextPageToken);
  }

  /** Returns the mode, the brokers' certificates and the refused certificates. */
  public GetSecurityResponse security() {
    return read(AccessServiceGrpc.getGetSecurityMethod(), GetSecurityRequest.getDefaultInstance());
  }

  /** Changes the mode. Enforcing needs an empty {@link #report}, or {@code despiteReport}. */
  public SetSecurityModeResponse setMode(SecurityMode mode, boolean despiteReport) {
    return write(
        AccessServiceGrpc.getSetSecurityModeMethod(),
        SetSecurityModeRequest.newBuilder().setMode(mode).setDespiteReport(despiteReport).build());
  }

  /** Lists the calls of the last hour that were refused, or would be. */
  public GetSecurityReportResponse report() {
    return read(
        AccessServiceGrpc.getGetSecurityReportMethod(),
        GetSecurityReportRequest.getDefaultInstance());
  }

  /** Refuses a certificate, or accepts it again. */
  public RefuseCertificateResponse setRefused(String fingerprint, boolean isRefused) {
    return write(
        AccessServiceGrpc.getRefuseCertificateMethod(),
        RefuseCertificateRequest.newBuilder()
            .setFingerprint(fingerprint)
            .setUndo(!isRefused)
            .build());
  }

  private <Q, R> R read(MethodDescriptor<Q, R> method, Q request) {
    return calls.read(method, request, timeout, ATTEMPT);
  }

  private <Q, R> R write(MethodDescriptor<Q, R> method, Q request) {
    return calls.write(method, request, timeout);
  }
}
