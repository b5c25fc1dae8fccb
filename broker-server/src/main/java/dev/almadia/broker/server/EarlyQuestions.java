// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.Uninterruptibles;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.security.tls.BrokerNames;
import dev.almadia.broker.security.tls.BrokerTls;
import dev.almadia.broker.security.tls.GrpcSecurity;
import dev.almadia.broker.security.tls.PeerPolicy;
import dev.almadia.broker.transport.grpc.PeerChannels;
import dev.almadia.internal.v1.AskClusterRequest;
import dev.almadia.internal.v1.AskClusterResponse;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.DataDirectory;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks other brokers about their cluster before this broker runs. It blocks. */
final class EarlyQuestions implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EarlyQuestions.class);
  private static final long ASK_SECONDS = 3;

  private final List<ManagedChannel> channels;
  private final AskClusterRequest request;

  EarlyQuestions(
      BrokerConfig config, BrokerTls tls, DataDirectory directory, Collection<Endpoint> others) {
    PeerPolicy policy =
        new PeerPolicy(
            directory.securedRevision() > 0,
            new BrokerNames(config.security().brokerNames()),
            Set.of(),
            false);
    ChannelCredentials credentials =
        new GrpcSecurity(tls, () -> policy, new SimpleMeterRegistry()).toBrokers();
    channels = others.stream().map(address -> PeerChannels.open(address, credentials)).toList();
    request =
        AskClusterRequest.newBuilder()
            .setBrokerId(config.brokerId())
            .setIncarnation(directory.incarnation().toString())
            .build();
  }

  /**
   * Refuses a directory of another cluster than the one that {@code join} leads to. The broker
   * would serve its own cluster if it were a majority there, and never get ready otherwise.
   */
  static void checkJoin(BrokerConfig config, BrokerTls tls, DataDirectory directory) {
    String own = directory.clusterId();
    if (own.isEmpty() || config.join().isEmpty()) {
      return;
    }
    List<AskClusterResponse> members;
    try (EarlyQuestions questions = new EarlyQuestions(config, tls, directory, config.join())) {
      members =
          questions.ask(UnaryOperator.identity()).stream()
              .filter(answer -> !answer.getClusterId().isEmpty())
              .toList();
    }
    if (!members.isEmpty()
        && members.stream().noneMatch(answer -> answer.getClusterId().equals(own))) {
      throw new StoreException(
          StoreException.Reason.WRONG_DIRECTORY,
          "data directory "
              + config.data()
              + " belongs to cluster "
              + own
              + ", but join leads to broker "
              + members.get(0).getBrokerId()
              + " of cluster "
              + members.get(0).getClusterId()
              + ": correct join, or give the broker an empty directory to join that cluster");
    }
  }

  /** The answers that come within {@link #ASK_SECONDS}. */
  List<AskClusterResponse> ask(UnaryOperator<AskClusterRequest.Builder> more) {
    AskClusterRequest question = more.apply(request.toBuilder()).build();
    List<ListenableFuture<AskClusterResponse>> calls =
        channels.stream()
            .map(channel ->
                BrokerServiceGrpc.newFutureStub(channel)
                    .withDeadlineAfter(ASK_SECONDS, TimeUnit.SECONDS)
                    .askCluster(question))
            .toList();
    List<AskClusterResponse> answers = new ArrayList<>();
    for (ListenableFuture<AskClusterResponse> call : calls) {
      try {
        answers.add(Uninterruptibles.getUninterruptibly(call));
      } catch (ExecutionException e) {
        LOG.debug("a broker does not answer", e);
      }
    }
    return answers;
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
  }
}
