// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.access;

import dev.almadia.broker.metadata.core.access.Acls;
import dev.almadia.simulation.cluster.SimCertificates;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.Acl;
import dev.almadia.v1.Binding;
import dev.almadia.v1.ChangeAclsRequest;
import dev.almadia.v1.CreateApiKeyRequest;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteApiKeyRequest;
import dev.almadia.v1.GrantRoleRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.RevokeRoleRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The administrator of a secure cluster. It gives the ordinary clients an API key with the roles
 * owner and operator. Then it creates and revokes {@link Tenant}s, several at a time, and {@link
 * TenantProbes} calls random brokers in their names.
 */
public final class AccessWorkload implements Workload {
  static final List<AccessRole> ROLES =
      List.of(
          AccessRole.ACCESS_ROLE_READER,
          AccessRole.ACCESS_ROLE_WRITER,
          AccessRole.ACCESS_ROLE_VIEWER);

  private static final String CLIENTS = "clients";
  private static final String PATTERN = "tenants.*";

  /** The tenants whose number ends so keep their role, and get a deny. */
  private static final String DENIED_SUFFIX = "3";

  private static final int CONCURRENT_TENANTS = 3;
  private static final int PROBED_TENANTS = 6;
  private static final long DEADLINE_MILLIS = 4_000;
  private static final long PAUSE_MILLIS_MAX = 1_500;
  private static final long PROBE_PAUSE_MILLIS_MAX = 100;
  private static final long WAIT_MILLIS_MAX = 30_000;

  private final SimCluster cluster;
  private final ClientWorld clients;
  private final Caller admin;
  private final SimRandom random;
  private final TenantProbes probes;
  private final List<Tenant> tenants = new ArrayList<>();
  private int names;

  AccessWorkload(SimCluster cluster, ClientWorld clients) {
    this.cluster = cluster;
    this.clients = clients;
    admin = newCaller();
    random = admin.random();
    probes = new TenantProbes(cluster, newCaller(), clients.counts());
    Metadata certificate = new Metadata();
    certificate.put(SimCertificates.HEADER, SimCertificates.ADMIN);
    admin.world().logIn(certificate);
    admin.world().responseChecks().forbidDenials();
  }

  private Caller newCaller() {
    return new Caller(new ClientWorld(clients.environment()), cluster.newClient());
  }

  static Metadata bearer(String token) {
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + token);
    return headers;
  }

  /** See {@link Workload.Kind#start}. It needs simulated brokers. */
  public static @Nullable Workload start(ClientWorld world, @Nullable SimCluster cluster) {
    AccessWorkload workload = new AccessWorkload(Objects.requireNonNull(cluster), world);
    return workload.setUp() ? workload : null;
  }

  private boolean setUp() {
    createTopic();
    logInClients();
    if (!await(
        "a new cluster accepts its administrator",
        () -> clients.credentials() != null && cluster.image().topic(TenantProbes.TOPIC) != null)) {
      return false;
    }
    clients.responseChecks().forbidDenials();
    clients.counts().expect("revocation", "ok");
    for (int i = 0; i < CONCURRENT_TENANTS; i++) {
      later(this::addTenant);
    }
    probeOn();
    return true;
  }

  private void createTopic() {
    if (cluster.image().topic(TenantProbes.TOPIC) == null) {
      Topic.Builder topic =
          Topic.newBuilder()
              .setTopic(TenantProbes.TOPIC)
              .setPartitions(TenantProbes.PARTITIONS)
              .setReplicationFactor(cluster.deployed().size());
      call(
          TopicServiceGrpc.getCreateTopicMethod(),
          CreateTopicRequest.newBuilder().setTopic(topic).build(),
          made -> {},
          this::createTopic);
    }
  }

  private void logInClients() {
    String name = CLIENTS + "-" + ++names;
    Binding.Builder owner =
        binding(name, AccessRole.ACCESS_ROLE_OWNER)
            .addTopicPatterns("*")
            .addGroupPatterns("*")
            .addProducerPatterns("*");
    Consumer<String> finish =
        token ->
            grant(
                binding(name, AccessRole.ACCESS_ROLE_OPERATOR),
                confirmed -> {
                  if (confirmed.containsAll(cluster.deployed())) {
                    clients.logIn(bearer(token));
                  } else {
                    later(this::logInClients);
                  }
                },
                this::logInClients);
    grant(owner, confirmed -> createKey(name, finish, this::logInClients), this::logInClients);
  }

  /** A tenant is abandoned if a step fails, because the step may still take effect at any time. */
  private void addTenant() {
    if (clients.isStopping()) {
      return;
    }
    String name = "tenant-" + ++names;
    // A read names the broker that served it, so readers prove the most.
    AccessRole role = random.chance(0.4) ? AccessRole.ACCESS_ROLE_READER : random.pick(ROLES);
    createKey(
        name,
        token ->
            grant(
                binding(name, role).addTopicPatterns(PATTERN),
                confirmed -> granted(new Tenant(name, token, role, confirmed), confirmed),
                this::addTenant),
        this::addTenant);
  }

  private void granted(Tenant tenant, Set<Integer> confirmed) {
    clients.counts().add("grant", "ok");
    tenants.add(tenant);
    probeEverywhere(tenant, confirmed);
    if (tenant.role() == AccessRole.ACCESS_ROLE_READER) {
      probes.subscribe(tenant, admin.anyBroker());
    }
    later(() -> revoke(tenant));
  }

  /**
   * Deletes the key, denies the tenant, or removes the role or its pattern, until one of these
   * calls is answered.
   */
  private void revoke(Tenant tenant) {
    if (clients.isStopping()) {
      return;
    }
    tenant.beginRevocation();
    Consumer<List<Integer>> answered = confirming(confirmed -> revoked(tenant, confirmed));
    if (random.chance(0.3)) {
      call(
          AccessServiceGrpc.getDeleteApiKeyMethod(),
          DeleteApiKeyRequest.newBuilder().setName(tenant.name()).build(),
          answer -> answered.accept(answer.getUnconfirmedBrokerIdsList()),
          () -> revoke(tenant));
    } else if (tenant.name().endsWith(DENIED_SUFFIX)) {
      Acl.Builder deny =
          Acl.newBuilder()
              .setPrincipal(Acls.USER + tenant.name())
              .setOperation("ALL")
              .setDeny(true);
      call(
          AccessServiceGrpc.getChangeAclsMethod(),
          ChangeAclsRequest.newBuilder()
              .addAdded(deny.setResourceType("TOPIC").setResourceName(TenantProbes.TOPIC))
              .addAdded(deny.setResourceType("CLUSTER").setResourceName(Acls.CLUSTER_NAME))
              .build(),
          answer -> answered.accept(answer.getUnconfirmedBrokerIdsList()),
          () -> revoke(tenant));
    } else {
      Binding.Builder removed =
          binding(tenant.name(), tenant.role())
              .addAllTopicPatterns(random.chance(0.5) ? List.of(PATTERN) : List.of());
      call(
          AccessServiceGrpc.getRevokeRoleMethod(),
          RevokeRoleRequest.newBuilder().setBinding(removed).build(),
          answer -> answered.accept(answer.getUnconfirmedBrokerIdsList()),
          () -> revoke(tenant));
    }
  }

  private void revoked(Tenant tenant, Set<Integer> confirmed) {
    clients.counts().add("revocation", "ok");
    tenant.revoked(confirmed);
    probeEverywhere(tenant, confirmed);
    call(
        ProducerServiceGrpc.getProduceMethod(),
        TenantProbes.forbiddenFor(tenant),
        written -> {},
        () -> {});
    later(this::addTenant);
  }

  /** Brokers rarely disagree about rights, so such a moment gets more calls. */
  private void probeEverywhere(Tenant tenant, Set<Integer> confirmed) {
    int rounds = confirmed.containsAll(cluster.deployed()) ? 1 : 3 * TenantProbes.PARTITIONS;
    for (int i = 0; i < rounds; i++) {
      cluster.deployed().forEach(broker -> probes.probe(tenant, broker));
    }
  }

  private void probeOn() {
    if (clients.isStopping()) {
      return;
    }
    if (!tenants.isEmpty()) {
      probes.probe(
          random.pick(
              tenants.subList(Math.max(0, tenants.size() - PROBED_TENANTS), tenants.size())),
          admin.anyBroker());
    }
    admin.process().afterMillis(random.between(1, PROBE_PAUSE_MILLIS_MAX), this::probeOn);
  }

  /** Checks that all healed brokers confirm a change, and then know every earlier revocation. */
  @Override
  public boolean settle(List<Integer> healthy) {
    List<Tenant> revoked =
        tenants.stream().filter(tenant -> !tenant.revokedAt().isEmpty()).toList();
    Set<Integer> confirmed = new TreeSet<>();
    confirmOn(healthy, confirmed);
    if (!await("healed brokers confirm a change of access", () -> isComplete(healthy, confirmed))) {
      return false;
    }
    for (Tenant tenant : revoked) {
      tenant.revoked(confirmed);
      probes.probe(tenant, random.pick(healthy));
    }
    return true;
  }

  /** A decommissioned broker may still run, but it is no member and confirms nothing. */
  private boolean isComplete(List<Integer> healthy, Set<Integer> confirmed) {
    return healthy.stream()
        .filter(cluster.image().brokers()::containsKey)
        .allMatch(confirmed::contains);
  }

  private void confirmOn(List<Integer> healthy, Set<Integer> confirmed) {
    if (!isComplete(healthy, confirmed)) {
      grant(binding("last", AccessRole.ACCESS_ROLE_VIEWER), confirmed::addAll, () -> {});
      later(() -> confirmOn(healthy, confirmed));
    }
  }

  private boolean await(String rule, BooleanSupplier holds) {
    boolean isMet = cluster.runUntil(WAIT_MILLIS_MAX, holds);
    if (!isMet) {
      clients.responseChecks().broken("G11", rule, "not within " + WAIT_MILLIS_MAX + " ms");
    }
    return isMet;
  }

  private static Binding.Builder binding(String keyName, AccessRole role) {
    return Binding.newBuilder().setPrincipal("key:" + keyName).setRole(role);
  }

  private void createKey(String name, Consumer<String> withToken, Runnable afterFailure) {
    call(
        AccessServiceGrpc.getCreateApiKeyMethod(),
        CreateApiKeyRequest.newBuilder().setName(name).build(),
        answer -> withToken.accept(answer.getToken()),
        afterFailure);
  }

  private void grant(
      Binding.Builder binding, Consumer<Set<Integer>> withConfirmed, Runnable afterFailure) {
    Consumer<List<Integer>> answered = confirming(withConfirmed);
    call(
        AccessServiceGrpc.getGrantRoleMethod(),
        GrantRoleRequest.newBuilder().setBinding(binding).build(),
        answer -> answered.accept(answer.getUnconfirmedBrokerIdsList()),
        afterFailure);
  }

  /**
   * Turns a response's unconfirmed brokers into the confirmed ones: the others that were members
   * throughout the call.
   */
  private Consumer<List<Integer>> confirming(Consumer<Set<Integer>> withConfirmed) {
    Set<Integer> members = new TreeSet<>(cluster.image().brokers().keySet());
    return unconfirmed -> {
      members.retainAll(cluster.image().brokers().keySet());
      members.removeAll(unconfirmed);
      withConfirmed.accept(members);
    };
  }

  private <Q, R> void call(
      MethodDescriptor<Q, R> method, Q request, Consumer<R> got, Runnable afterFailure) {
    admin.call(
        method,
        request,
        new Caller.Ask(method.getFullMethodName(), admin.broker(), DEADLINE_MILLIS, false),
        got,
        problem -> later(afterFailure));
  }

  private void later(Runnable step) {
    admin.process().afterMillis(random.between(1, PAUSE_MILLIS_MAX), step);
  }
}
