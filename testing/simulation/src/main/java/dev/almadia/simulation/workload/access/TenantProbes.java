// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.access;

import com.google.protobuf.ByteString;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.OperationCounts;
import dev.almadia.simulation.workload.read.SubscribeCall;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.GetBalancingRequest;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.Latest;
import dev.almadia.v1.ListProducersRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.SubscribeProgress;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribedRecords;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Calls brokers as tenants, and checks the results.
 *
 * <ul>
 *   <li>A call outside the tenant's role or pattern never succeeds.
 *   <li>A broker that confirmed the grant refuses no call before the revocation is sent, even if
 *       the partition's leader lacks the grant.
 *   <li>A broker that confirmed the revocation serves no call that begins after the response,
 *       neither directly nor forwarded, nor after a restart.
 *   <li>On an open stream, that broker sends no record that was written after the response.
 * </ul>
 *
 * <p>A broker that the response named as unconfirmed may do either.
 */
final class TenantProbes {
  /** The only topic in the tenants' pattern. */
  static final String TOPIC = "tenants.shared";

  /** Enough that brokers other than the metadata leader lead some. */
  static final int PARTITIONS = 3;

  private static final long DEADLINE_MILLIS = 2_000;
  private static final long STREAM_MILLIS = 6_000;

  private final SimCluster cluster;
  private final Caller caller;
  private final OperationCounts counts;

  /**
   * Creates the probes. The caller must have a world of its own, because its credentials change.
   */
  TenantProbes(SimCluster cluster, Caller caller, OperationCounts counts) {
    this.cluster = cluster;
    this.caller = caller;
    this.counts = counts;
  }

  /** A record that holds a text. */
  private static ProduceRequest write(String text) {
    RecordSet.Builder records =
        RecordSet.newBuilder()
            .addRecords(Record.newBuilder().setValue(ByteString.copyFromUtf8(text)));
    return ProduceRequest.newBuilder()
        .setTopic(TOPIC)
        .setPartition(0)
        .setBatch(RecordBatch.newBuilder().setRecords(records))
        .build();
  }

  /** Makes one call, mostly one that the tenant's role allows. */
  void probe(Tenant tenant, int broker) {
    caller.world().logIn(AccessWorkload.bearer(tenant.token()));
    AccessRole needed =
        caller.random().chance(0.8) ? tenant.role() : caller.random().pick(AccessWorkload.ROLES);
    if (caller.random().chance(0.2)) {
      String topic = caller.random().pick(List.of(TOPIC, "topic-1"));
      call(
          new Probe(tenant, broker, topic.equals(TOPIC)),
          TopicServiceGrpc.getGetTopicMethod(),
          GetTopicRequest.newBuilder().setTopic(topic).build());
      return;
    }
    Probe probe = new Probe(tenant, broker, needed == tenant.role());
    if (probe.isCovered()
        && needed == AccessRole.ACCESS_ROLE_VIEWER
        && !tenant.revokedAt().isEmpty()
        && !tenant.revokedAt().contains(broker)) {
      askAllLeaders(tenant, broker);
    }
    switch (needed) {
      case ACCESS_ROLE_WRITER -> call(probe, ProducerServiceGrpc.getProduceMethod(), write(""));
      case ACCESS_ROLE_READER ->
          call(
              probe,
              ConsumerServiceGrpc.getFetchMethod(),
              FetchRequest.newBuilder()
                  .setTopic(TOPIC)
                  .setPosition(Position.newBuilder().setOffset(0))
                  .setPartition(caller.random().below(PARTITIONS))
                  .setMaxRecords(1)
                  .build());
      // A broker serves ClusterService even while it replays its metadata.
      default ->
          call(
              probe,
              ClusterServiceGrpc.getGetBalancingMethod(),
              GetBalancingRequest.getDefaultInstance());
    }
  }

  /** Makes a call that the broker forwards as internal RPCs, which every leader must answer. */
  private void askAllLeaders(Tenant tenant, int broker) {
    Set<Integer> revokedAt = tenant.revokedAt();
    List<Leadership> confirmed =
        leaderships().stream().filter(one -> revokedAt.contains(one.broker())).toList();
    var method = ProducerServiceGrpc.getListProducersMethod();
    String where = caller.where(method.getFullMethodName(), broker) + " as " + tenant;
    caller.call(
        method,
        ListProducersRequest.newBuilder().setTopic(TOPIC).build(),
        new Caller.Ask(method.getFullMethodName(), broker, DEADLINE_MILLIS, false),
        answer ->
            leaderships().stream()
                .filter(confirmed::contains)
                .findFirst()
                .ifPresent(leader ->
                    broken(
                        "a revoked right allows nothing",
                        where + ", served by broker " + leader.broker())),
        problem -> {});
  }

  private record Leadership(long groupId, long term, int broker) {}

  /** The leaders of the topic's partitions, except those of which a replica knows a later term. */
  private List<Leadership> leaderships() {
    List<Leadership> claimed = new ArrayList<>();
    Map<Long, Long> terms = new HashMap<>();
    for (SimBroker broker : cluster.brokers()) {
      for (GroupView view : broker.views()) {
        var partition = cluster.image().partitionOf(view.groupId());
        terms.merge(view.groupId(), view.term(), Math::max);
        if (view.leads() && partition != null && partition.topic().name().equals(TOPIC)) {
          claimed.add(new Leadership(view.groupId(), view.term(), broker.id()));
        }
      }
    }
    claimed.removeIf(one -> one.term() < terms.getOrDefault(one.groupId(), 0L));
    return claimed;
  }

  /** A call, and whether the tenant's binding covers it. */
  private record Probe(Tenant tenant, int broker, boolean isCovered) {}

  private <Q, R> void call(Probe probe, MethodDescriptor<Q, R> method, Q request) {
    Set<Integer> revokedAt = probe.tenant().revokedAt();
    String where =
        caller.where(method.getFullMethodName(), probe.broker()) + " as " + probe.tenant();
    caller.call(
        method,
        request,
        new Caller.Ask(method.getFullMethodName(), probe.broker(), DEADLINE_MILLIS, false),
        answer -> {
          int server = answer instanceof FetchResponse read ? read.getServedBy() : probe.broker();
          counts.add(revokedAt.isEmpty() ? "access" : "access-unconfirmed", "ok");
          if (!probe.isCovered()) {
            broken("a call needs a right", where);
          } else if (revokedAt.contains(probe.broker()) || revokedAt.contains(server)) {
            broken("a revoked right allows nothing", where + ", served by broker " + server);
          }
        },
        problem -> {
          if (!problem.isDenial()) {
            return;
          }
          counts.add("denial", "ok");
          if (problem.is("UNAUTHENTICATED") && probe.tenant().hasKey()) {
            broken("a new API key is not called wrong", where + ": " + problem);
          }
          if (probe.isCovered() && probe.tenant().mustBeServedBy(probe.broker())) {
            broken("a granted right is honoured", where + ": " + problem);
          }
        });
  }

  /** Opens a stream that looks out for the record of {@link #forbiddenFor}. */
  void subscribe(Tenant tenant, int broker) {
    SubscribeCall.Listener listener =
        new SubscribeCall.Listener() {
          @Override
          public void records(SubscribedRecords message, String where) {
            boolean isForbidden =
                message.getBatchesList().stream()
                    .flatMap(batch -> batch.getRecords().getRecordsList().stream())
                    .anyMatch(record ->
                        record.getValue().toStringUtf8().contains(markOf(tenant, broker)));
            if (isForbidden) {
              broken("a revocation ends open streams", where + " as " + tenant);
            }
          }

          @Override
          public void progress(SubscribeProgress message, String where) {}

          @Override
          public void ended(@Nullable CallError problem) {
            if (problem != null && problem.isDenial() && tenant.mustBeServedBy(broker)) {
              broken(
                  "a granted right is honoured",
                  caller.where("Subscribe", broker) + " as " + tenant + ": " + problem);
            }
          }
        };
    caller.world().logIn(AccessWorkload.bearer(tenant.token()));
    new SubscribeCall(caller, broker, new SubscribeCall.Reader(0, STREAM_MILLIS, false), listener)
        .open(
            SubscribeRequest.newBuilder()
                .setTopic(TOPIC)
                .addPartitions(0)
                .setStart(Position.newBuilder().setLatest(Latest.getDefaultInstance()))
                .build());
  }

  /** A record that the tenant must not get from the brokers that have confirmed its revocation. */
  static ProduceRequest forbiddenFor(Tenant tenant) {
    return write(
        tenant.revokedAt().stream()
            .map(broker -> markOf(tenant, broker))
            .collect(Collectors.joining()));
  }

  private static String markOf(Tenant tenant, int broker) {
    return tenant.name() + "@" + broker + ";";
  }

  private void broken(String rule, String text) {
    caller.world().responseChecks().broken("G14", rule, text);
  }
}
