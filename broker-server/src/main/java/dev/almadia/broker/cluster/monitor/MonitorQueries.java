// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.monitor;

import dev.almadia.broker.cluster.core.history.MinuteRing;
import dev.almadia.broker.cluster.core.history.Shares;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.codec.text.Explanations;
import dev.almadia.v1.BrokerSetting;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ExplainRequest;
import dev.almadia.v1.ExplainResponse;
import dev.almadia.v1.GetHistoryRequest;
import dev.almadia.v1.GetHistoryResponse;
import dev.almadia.v1.GetSettingsRequest;
import dev.almadia.v1.GetSettingsResponse;
import dev.almadia.v1.HistorySeries;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Serves GetHistory, GetSettings and Explain. A forwarded call is answered from this broker alone.
 * Any thread; nothing blocks.
 */
public final class MonitorQueries {
  private final BrokerContext context;
  private final BrokerPoll poll;
  private final LoadSampler load;
  private final GetSettingsResponse settings;

  public MonitorQueries(
      BrokerContext context, Forwarder forwarder, LoadSampler load, List<BrokerSetting> settings) {
    this.context = context;
    this.poll = new BrokerPoll(context, forwarder);
    this.load = load;
    this.settings =
        GetSettingsResponse.newBuilder()
            .setBrokerId(context.brokerId())
            .addAllSettings(settings)
            .build();
  }

  /** Returns the subject's history, merged from the brokers that answer. */
  public CompletableFuture<GetHistoryResponse> history(GetHistoryRequest request) {
    if (request.hasGroup()) {
      GroupNames.check("group", request.getGroup()).require();
    }
    return request.hasTopic() && !isForwarded()
        ? Async.inCall(
            new TopicLookup(context).imageWith(request.getTopic(), 0, CallContext.current()),
            image -> collectHistory(request))
        : collectHistory(request);
  }

  private CompletableFuture<GetHistoryResponse> collectHistory(GetHistoryRequest request) {
    int brokerId = request.getBrokerId();
    if (isForwarded() || (request.hasBrokerId() && isSelf(brokerId))) {
      return CompletableFuture.completedFuture(load.history(request));
    }
    if (request.hasBrokerId()) {
      return Async.watched(askOther(brokerId, ClusterServiceGrpc.getGetHistoryMethod(), request))
          .exceptionally(thrown -> merge(Map.of(), Set.of(brokerId)));
    }
    Caller caller = CallContext.current().caller();
    return poll.all(
            load.history(request),
            other -> poll.call(other, caller, ClusterServiceGrpc.getGetHistoryMethod(), request))
        .thenApply(shares -> merge(shares, context.image().brokers().keySet()));
  }

  private static GetHistoryResponse merge(
      Map<Integer, GetHistoryResponse> shares, Set<Integer> brokerIds) {
    Set<Integer> missing = new TreeSet<>(brokerIds);
    missing.removeAll(shares.keySet());
    List<HistorySeries> series = new ArrayList<>();
    for (GetHistoryResponse share : shares.values()) {
      series.addAll(share.getSeriesList());
      missing.addAll(share.getMissingBrokerIdsList());
    }
    return GetHistoryResponse.newBuilder()
        .setStepMs(MinuteRing.STEP_MS)
        .addAllSeries(Shares.merge(series))
        .addAllMissingBrokerIds(missing)
        .build();
  }

  public CompletableFuture<GetSettingsResponse> settings(GetSettingsRequest request) {
    int brokerId = request.getBrokerId();
    if (isForwarded() || isSelf(brokerId)) {
      return CompletableFuture.completedFuture(settings);
    }
    return askOther(brokerId, ClusterServiceGrpc.getGetSettingsMethod(), request)
        .exceptionallyCompose(thrown -> {
          BrokerError error = Async.errorOf(thrown);
          // The forwarder assumes that it calls a leader.
          return Async.refused(
              error.reason() == ErrorReason.ERROR_REASON_NO_LEADER ? silent(brokerId) : error);
        });
  }

  /** Throws if there is no such broker. */
  private <Q, R> CompletableFuture<R> askOther(
      int brokerId, MethodDescriptor<Q, R> method, Q request) {
    Map<Integer, BrokerImage> known = context.image().brokers();
    if (!known.containsKey(brokerId)) {
      throw new BrokerException(ClusterErrors.brokerNotFound(brokerId, known.keySet()));
    }
    return context.isReachable(brokerId)
        ? poll.call(brokerId, CallContext.current().caller(), method, request)
        : Async.refused(silent(brokerId));
  }

  private static BrokerError silent(int brokerId) {
    return BrokerError.of(
        ErrorReason.ERROR_REASON_READ_TIMEOUT,
        "Broker " + brokerId + " does not answer",
        "broker_id",
        brokerId);
  }

  private boolean isSelf(int brokerId) {
    return brokerId == 0 || brokerId == context.brokerId();
  }

  private static boolean isForwarded() {
    return CallContext.current().hop() == Hop.FORWARDED;
  }

  /** Explains a code; throws if it is unknown. */
  public static ExplainResponse explain(ExplainRequest request) {
    String code = Explanations.normalize(request.getCode());
    return Explanations.find(code)
        .map(entry -> ExplainResponse.newBuilder().setCode(code).setText(entry.text()).build())
        .orElseThrow(() ->
            new BrokerException(
                Errors.invalid(
                    "code", request.getCode(), "must be the code of a finding, blocker or error")));
  }
}
