// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

import dev.almadia.broker.config.SecurityConfig;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.Action;
import dev.almadia.broker.metadata.core.access.Actions;
import dev.almadia.broker.metadata.core.access.Principals;
import dev.almadia.broker.security.audit.AuditLog;
import dev.almadia.broker.security.auth.Authenticator;
import dev.almadia.broker.security.tls.BrokerNames;
import dev.almadia.broker.security.tls.PeerIdentity;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Permission;
import dev.almadia.v1.RetryClass;
import dev.almadia.v1.SecurityMode;
import java.net.SocketAddress;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Decides what callers may do on this broker, for every protocol. It combines the security mode,
 * the {@code admins} setting and the bindings. Any thread; nothing blocks.
 *
 * <p>The {@code verify} methods say what an enforcing cluster would answer, and have no effect.
 * {@link #enforce} applies the mode to that answer and audits it. The {@code check} methods do
 * both.
 *
 * <p>During a replay the metadata may show keys and bindings that were removed later. Only the
 * {@code admins} setting counts then, and other callers are told to retry. The same holds while the
 * permissions may be outdated, but only {@link #verifyCaller} refuses then. A check of a permission
 * keeps its answer, so that no running call gets a final refusal or a shortened list.
 */
public final class AccessControl {
  /**
   * Where a request came from, for the audit log.
   *
   * @param method the RPC, HTTP path or other request
   */
  public record Origin(@Nullable SocketAddress address, String method) {
    /** Gives a caller the address of this request, for ACLs that name hosts. */
    public Decision<Caller> locate(Decision<Caller> identity) {
      return identity.map(caller -> caller.at(AuditLog.hostOf(address)));
    }
  }

  /**
   * The changing inputs.
   *
   * @param mode the effective mode, which is known before the metadata are replayed
   * @param isOutdated whether this broker may have missed a change of access for too long
   * @param acceptedCas names the CAs that this broker trusts
   */
  public record State(
      Supplier<MetadataImage> image,
      Supplier<SecurityMode> mode,
      BooleanSupplier isReplayed,
      BooleanSupplier isOutdated,
      Supplier<String> acceptedCas) {}

  private final int brokerId;
  private final Set<String> admins;
  private final BrokerNames brokerNames;
  private final State state;
  private final Authenticator authenticator;
  private final AuditLog audit;

  /** Creates the access control of one broker. */
  public AccessControl(
      int brokerId,
      SecurityConfig config,
      State state,
      Authenticator authenticator,
      AuditLog audit) {
    this.brokerId = brokerId;
    this.admins =
        config.admins().stream().map(Principals::normalize).collect(Collectors.toUnmodifiableSet());
    this.brokerNames = new BrokerNames(config.brokerNames());
    this.state = state;
    this.authenticator = authenticator;
    this.audit = audit;
  }

  public SecurityMode mode() {
    return state.mode().get();
  }

  /** Whether nothing is checked. */
  public boolean isOff() {
    return mode() == SecurityMode.SECURITY_MODE_OFF;
  }

  /** Whether a failed check refuses the request. */
  public boolean isEnforced() {
    SecurityMode mode = mode();
    return mode != SecurityMode.SECURITY_MODE_OFF && mode != SecurityMode.SECURITY_MODE_OBSERVE;
  }

  /** Rises with each change of mode, bindings, keys or refused certificates. */
  public long revision() {
    return rights().revision();
  }

  /** The full principals of the {@code admins} setting. */
  public Set<String> admins() {
    return admins;
  }

  /** Whether the caller is an administrator by its credentials, in any mode. */
  public boolean isAdmin(Caller caller) {
    return holds(caller, Permission.PERMISSION_CLUSTER_ADMINISTER, "");
  }

  /** Whether the {@code admins} setting names the caller or one of its groups. */
  public boolean isListedAdmin(Caller caller) {
    if (caller.kind() == Caller.Kind.ANONYMOUS
        || (caller.kind() == Caller.Kind.API_KEY && !isReplayed())) {
      return false;
    }
    return admins.contains(caller.principal()) || !Collections.disjoint(admins, caller.groups());
  }

  /**
   * Whether the caller has the permission, in any mode. Only the pattern * covers the empty name.
   */
  public boolean holds(Caller caller, Permission permission, String resource) {
    return holds(caller, Actions.of(permission), resource);
  }

  /** As {@link #holds}, with the meaning that the permission has in this RPC or Kafka API. */
  public boolean holdsFor(Caller caller, Permission permission, String resource, String method) {
    return holds(caller, Actions.of(permission, caller.callOf(method)), resource);
  }

  private boolean holds(Caller caller, Action action, String resource) {
    return isUnrestricted(caller) || (isReplayed() && rights().allows(caller, action, resource));
  }

  /** Whether the caller has the permission for this call on at least one name, in any mode. */
  public boolean holdsAny(Caller caller, Permission permission, String method) {
    return isUnrestricted(caller)
        || (isReplayed()
            && rights().allowsAny(caller, Actions.of(permission, caller.callOf(method))));
  }

  /** Like Kafka's super users, the {@code admins} setting is beyond the reach of a deny. */
  private boolean isUnrestricted(Caller caller) {
    return caller.kind() == Caller.Kind.SYSTEM || isListedAdmin(caller);
  }

  /**
   * For filters: true unless security is enforced and the caller lacks the permission. Not audited.
   */
  public boolean allows(Caller caller, Permission permission, String resource) {
    return !isEnforced() || holds(caller, permission, resource);
  }

  /**
   * As {@link #allows(Caller, Permission, String)}, for one action. An action that only ACLs allow
   * is a way around an audited check. The mode does not open it, or the report would miss calls.
   */
  public boolean allows(Caller caller, Action action, String resource) {
    return (!isEnforced() && action.permission() != Permission.PERMISSION_UNSPECIFIED)
        || holds(caller, action, resource);
  }

  /**
   * The error for a missing permission. No role helps against a deny, so it then says that.
   *
   * @param shown the resource as the caller may see it
   */
  public BrokerError refusal(Caller caller, Action action, String resource, String shown) {
    return rights().aclsFor(caller).denies(action, resource)
        ? AccessRefusals.deniedByAcl(caller, action.permission(), shown)
        : AccessRefusals.denied(caller, action.permission(), shown);
  }

  /** The names that the caller may see. */
  public Visibility visibleTo(Caller caller) {
    return new Visibility(this, caller);
  }

  public Decision<Ok> check(Caller caller, Permission permission, String resource, Origin origin) {
    return check(caller, permission, resource, resource, origin);
  }

  /** Checks a resource that the request does not name. A refusal calls it {@code shown}. */
  public Decision<Ok> check(
      Caller caller, Permission permission, String resource, String shown, Origin origin) {
    return isOff() || holdsFor(caller, permission, resource, origin.method())
        ? Decision.ok()
        : enforce(
            Decision.refuse(
                refusal(
                    caller,
                    Actions.of(permission, caller.callOf(origin.method())),
                    resource,
                    shown)),
            caller,
            origin);
  }

  /** Checks the permission to write or manage a subject that belongs to no topic. */
  public Decision<Ok> checkSubject(
      Caller caller, Permission permission, String subject, Origin origin) {
    return isOff()
            || isAdmin(caller)
            || (isReplayed() && rights().allowsOnSubject(caller, permission, subject))
        ? Decision.ok()
        : enforce(
            Decision.refuse(AccessRefusals.deniedOnSubject(caller, permission, subject)),
            caller,
            origin);
  }

  /**
   * The rights of a call that is about to be checked for the first time.
   *
   * @param check repeats that check; it runs only after a change of rights or an expiry, and while
   *     the rights are outdated
   */
  public CallRights follow(Caller caller, CallRights check) {
    return new CallRights() {
      private long checkedRevision = revision();
      private Decision<Ok> verdict = Decision.ok();

      @Override
      public synchronized Decision<Ok> check() {
        long revision = revision();
        if (!verdict.isRefused()
            && isEnforced()
            && (revision != checkedRevision
                || isOutdated()
                || (caller.expireTimeMs() != Caller.NEVER && !isValid(caller)))) {
          checkedRevision = revision;
          verdict = check.check();
        }
        return verdict;
      }
    };
  }

  /**
   * Authenticates and checks a caller. Fails only while security is enforced; otherwise bad
   * credentials count as none.
   */
  public CompletableFuture<Caller> admit(
      @Nullable String authorization, @Nullable SSLSession session, Origin origin) {
    if (isOff() && session == null) {
      return CompletableFuture.completedFuture(Caller.ANONYMOUS);
    }
    return identify(authorization, session, origin)
        .thenApply(identity -> {
          Caller caller = identity.isRefused() ? Caller.ANONYMOUS : identity.value();
          enforce(verifyCaller(identity, session != null), caller, origin).require();
          return caller;
        });
  }

  /** Finds the caller of some credentials, or why they are invalid, in any mode. */
  public CompletableFuture<Decision<Caller>> identify(
      @Nullable String authorization, @Nullable SSLSession session, Origin origin) {
    return authenticator
        .authenticate(authorization, session, origin.address())
        .handle((caller, thrown) -> {
          if (thrown == null) {
            return origin.locate(Decision.accept(caller));
          }
          if (thrown instanceof BrokerException refused) {
            return Decision.refuse(refused.error());
          }
          throw new CompletionException(thrown);
        });
  }

  /** The refusal of a password that SCRAM has found wrong. */
  public CompletableFuture<BrokerError> wrongPassword(Origin origin) {
    return authenticator.wrongPassword(origin.address());
  }

  /** Whether a caller's credentials are neither expired, deleted nor refused. */
  public boolean isValid(Caller caller) {
    return !authenticator.recheck(caller).isRefused();
  }

  public Decision<Ok> verify(Caller caller, Permission permission, String resource) {
    return holds(caller, permission, resource)
        ? Decision.ok()
        : Decision.refuse(refusal(caller, Actions.of(permission), resource, resource));
  }

  /**
   * Verifies that a connection uses TLS and that the result of {@link #identify} is a valid
   * principal, whose rights this broker knows.
   */
  public Decision<Ok> verifyCaller(Decision<Caller> identity, boolean isEncrypted) {
    Decision<Ok> verdict = verifyCredentials(identity, isEncrypted);
    return !verdict.isRefused() && isOutdated() && !needsNoMetadata(identity.value())
        ? Decision.refuse(AccessRefusals.outdated(brokerId))
        : verdict;
  }

  /** An API key or a password comes from the metadata, even if the setting names its principal. */
  private boolean needsNoMetadata(Caller caller) {
    return caller.kind() != Caller.Kind.API_KEY && isUnrestricted(caller);
  }

  /** As {@link #verifyCaller}, but outdated rights count. Only for what must show that fault. */
  public Decision<Ok> verifyCredentials(Decision<Caller> identity, boolean isEncrypted) {
    if (!isEncrypted) {
      return Decision.refuse(AccessRefusals.tlsRequired());
    }
    if (identity.isRefused()) {
      return Decision.refuse(identity.error());
    }
    Caller caller = identity.value();
    if (caller.kind() == Caller.Kind.ANONYMOUS) {
      return Decision.refuse(AccessRefusals.noCredentials(state.acceptedCas().get()));
    }
    return isReplayed() || isUnrestricted(caller)
        ? authenticator.recheck(caller)
        : Decision.refuse(AccessRefusals.starting(brokerId));
  }

  /**
   * Verifies that a certificate is a broker's. Its expiry is ignored, because open links outlive
   * it.
   */
  public Decision<Ok> verifyBroker(Caller certificate, boolean isEncrypted) {
    if (!isEncrypted) {
      return Decision.refuse(AccessRefusals.tlsRequired());
    }
    if (!brokerNames.isBroker(certificate)) {
      return Decision.refuse(AccessRefusals.notBroker());
    }
    return isReplayed() && rights().isRefused(certificate.credentialId())
        ? Decision.refuse(PeerIdentity.refusalOf(certificate, state.image().get()))
        : Decision.ok();
  }

  /**
   * Checks that a broker with this revision of the rights has missed no revocation. The refusal is
   * retryable, because that broker catches up, and so it is not audited.
   */
  public Decision<Ok> checkSender(long revision) {
    if (!isEnforced()) {
      return Decision.ok();
    }
    if (!isReplayed()) {
      return Decision.refuse(AccessRefusals.starting(brokerId));
    }
    return revision < rights().lastRevocation()
        ? Decision.refuse(Errors.missedRevocation(brokerId))
        : Decision.ok();
  }

  /** Audits a refusal, and returns it only if security is enforced. */
  public Decision<Ok> enforce(Decision<Ok> verdict, Caller caller, Origin origin) {
    if (!verdict.isRefused() || isOff()) {
      return Decision.ok();
    }
    boolean isEnforced = isEnforced();
    BrokerError error = verdict.error();
    if (!isReplayed() && error.reason() != ErrorReason.ERROR_REASON_TLS_REQUIRED) {
      error = AccessRefusals.starting(brokerId);
    }
    // A broker that cannot decide yet has refused nobody.
    if (Failures.retryClassOf(error) != RetryClass.RETRY_CLASS_BACKOFF) {
      audit.refusal(auditedCall(caller, origin), error, isEnforced);
    }
    return isEnforced ? Decision.refuse(error) : Decision.ok();
  }

  /**
   * Audits an allowed request that changes the cluster.
   *
   * @param result OK, or the reason of its failure
   */
  public void auditChange(Caller caller, Origin origin, String resource, String result) {
    audit.change(auditedCall(caller, origin), resource, result);
  }

  /**
   * Audits a refusal that applies in every mode. The report leaves it out, because enforcing
   * changes nothing for it.
   */
  public void auditRefusal(BrokerError error, Caller caller, Origin origin) {
    audit.refusalInEveryMode(auditedCall(caller, origin), error);
  }

  private static AuditLog.Call auditedCall(Caller caller, Origin origin) {
    return AuditLog.Call.of(caller, origin.address(), origin.method());
  }

  /**
   * Whether forwarded calls name this caller. An unsecured cluster saves that header for anonymous
   * callers.
   */
  public boolean isForwarded(Caller caller) {
    return !isOff() || revision() > 0 || caller.kind() != Caller.Kind.ANONYMOUS;
  }

  /** Whether the local rights can be trusted. */
  public boolean isReplayed() {
    return state.isReplayed().getAsBoolean();
  }

  /** Whether this broker refuses clients, because it may have missed a change of access. */
  public boolean isOutdated() {
    return state.isOutdated().getAsBoolean();
  }

  private AccessImage rights() {
    return state.image().get().access();
  }
}
