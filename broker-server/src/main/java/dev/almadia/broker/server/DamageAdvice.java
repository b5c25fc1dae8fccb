// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import com.google.common.util.concurrent.ListenableFuture;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.security.tls.BrokerNames;
import dev.almadia.broker.security.tls.BrokerTls;
import dev.almadia.broker.security.tls.GrpcSecurity;
import dev.almadia.broker.security.tls.PeerPolicy;
import dev.almadia.broker.transport.grpc.ForwardedCallers;
import dev.almadia.broker.transport.grpc.PeerChannels;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.GetClusterHealthResponse;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the cluster whether a broker with a damaged directory can safely restart with an empty one.
 * Its replicas count towards majorities until then. If two of five brokers drop their directories
 * at once, partitions lose their majority even though most of the data was intact.
 */
final class DamageAdvice {
  private static final Logger LOG = LoggerFactory.getLogger(DamageAdvice.class);
  private static final long ASK_SECONDS = 3;

  private static final Set<String> WITHOUT_MAJORITY = Set.of("NO_LEADER", "METADATA_NO_LEADER");

  private DamageAdvice() {}

  /** One sentence. Blocks for at most {@link #ASK_SECONDS}. */
  static String ask(BrokerConfig config, BrokerTls tls, boolean isSecured) {
    Set<Endpoint> others = new LinkedHashSet<>(config.join());
    config
        .initialBrokers()
        .forEach(
            (id, address) -> {
              if (id != config.brokerId()) {
                others.add(address);
              }
            });
    if (others.isEmpty()) {
      return "no other brokers are configured, so keep the directory";
    }
    PeerPolicy policy =
        new PeerPolicy(
            isSecured, new BrokerNames(config.security().brokerNames()), Set.of(), false);
    ChannelCredentials credentials =
        new GrpcSecurity(tls, () -> policy, new SimpleMeterRegistry()).toBrokers();
    List<ManagedChannel> channels =
        others.stream().map(address -> PeerChannels.open(address, credentials)).toList();
    Metadata headers = new Metadata();
    if (tls.isEnabled()) {
      headers.put(ForwardedCallers.HEADER, ForwardedCallers.SYSTEM);
    }
    try {
      List<ListenableFuture<GetClusterHealthResponse>> answers = new ArrayList<>();
      for (ManagedChannel channel : channels) {
        answers.add(
            ClusterServiceGrpc.newFutureStub(channel)
                .withDeadlineAfter(ASK_SECONDS, TimeUnit.SECONDS)
                .withWaitForReady()
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .getClusterHealth(GetClusterHealthRequest.getDefaultInstance()));
      }
      return fromAnswers(answers);
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }

  private static String fromAnswers(List<ListenableFuture<GetClusterHealthResponse>> answers) {
    for (ListenableFuture<GetClusterHealthResponse> answer : answers) {
      try {
        List<Finding> findings = answer.get().getFindingsList();
        if (findings.stream().noneMatch(finding -> finding.getCode().equals("BROKER_STARTING"))) {
          return fromFindings(findings);
        }
      } catch (ExecutionException e) {
        LOG.debug("a broker does not answer", e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        break;
      }
    }
    return "none of them answers now: keep the directory, start them, then this broker again";
  }

  private static String fromFindings(List<Finding> findings) {
    Optional<Finding> lacking =
        findings.stream()
            .filter(finding -> WITHOUT_MAJORITY.contains(finding.getCode()))
            .findFirst();
    return lacking.isEmpty()
        ? "they have it now: each partition has a leader without this broker"
        : "they do not have it now, so keep the directory: without this broker "
            + lacking.get().getMessage();
  }
}
