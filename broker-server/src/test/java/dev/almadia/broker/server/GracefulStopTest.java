// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.ManagedChannel;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.StatusOr;
import io.grpc.netty.NettyChannelBuilder;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A broker that stops under load fails no call of a client that keeps to gRPC's rules: generated
 * stubs on a channel that knows all brokers, and nothing that tries again.
 */
@Order(1)
@Tag("integration")
class GracefulStopTest {
  private static final int PARTITIONS = 6;

  @ParameterizedTest
  @ValueSource(strings = {"pick_first", "round_robin"})
  void noCallFails(String policy, @TempDir Path folder) throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).withCompleteHandOvers().startAll()) {
      cluster.createTopic("orders", PARTITIONS);
      ManagedChannel channel = channelTo(cluster, policy);
      ExecutorService threads = Executors.newCachedThreadPool();
      var calls = new AtomicInteger();
      var isOver = new AtomicBoolean();
      List<Runnable> kinds =
          List.of(
              () -> produce(channel, calls.get() % PARTITIONS),
              () -> produce(channel, 0),
              () -> poll(channel, calls.get() % PARTITIONS),
              () -> describe(channel));
      List<Future<?>> callers = new ArrayList<>();
      for (Runnable kind : kinds) {
        callers.add(
            threads.submit(() -> {
              while (!isOver.get()) {
                kind.run();
                calls.incrementAndGet();
              }
            }));
      }
      // Polls that wait for records that never come are under way too.
      callers.add(threads.submit(() -> poll(channel, PARTITIONS - 1)));
      try {
        await().until(() -> calls.get() > 200);
        cluster.stop(1);
        int stopped = calls.get();
        await().until(() -> calls.get() > stopped + 200);
      } finally {
        isOver.set(true);
      }
      // Records end the polls that still wait.
      for (int i = 0; !callers.stream().allMatch(Future::isDone); i++) {
        produce(channel, i % PARTITIONS);
      }
      for (Future<?> caller : callers) {
        caller.get();
      }
      channel.shutdownNow();
      threads.shutdownNow();
    }
  }

  @Test
  void streamsAreAskedToGoBeforeTheyEnd(@TempDir Path folder) throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 1);
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", cluster.broker(1).publicPort())
              .usePlaintext()
              .build();
      Iterator<SubscribeResponse> stream =
          ConsumerServiceGrpc.newBlockingStub(channel)
              .subscribe(SubscribeRequest.newBuilder().setTopic("orders").build());
      assertThat(stream.next().hasProgress()).isTrue();
      Thread stopping = new Thread(() -> cluster.stop(1));
      stopping.start();

      SubscribeResponse message = stream.next();
      while (!message.hasGoingAway()) {
        message = stream.next();
      }
      assertThat(message.getGoingAway().getGraceMs()).isPositive();
      assertThat(message.getGoingAway().getEndpointsList())
          .containsExactlyInAnyOrder(
              "127.0.0.1:" + cluster.broker(2).publicPort(),
              "127.0.0.1:" + cluster.broker(3).publicPort());
      channel.shutdownNow();
      stopping.join();
    }
  }

  private static void produce(ManagedChannel channel, int partition) {
    var unused =
        ProducerServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(HANG)
            .produce(
                ProduceRequest.newBuilder()
                    .setTopic("orders")
                    .setPartition(partition)
                    .setBatch(
                        RecordBatch.newBuilder()
                            .setRecords(
                                RecordSet.newBuilder()
                                    .addRecords(
                                        Record.newBuilder()
                                            .setValue(ByteString.copyFromUtf8("x")))))
                    .build());
  }

  /** Waits for records behind the last one. */
  private static void poll(ManagedChannel channel, int partition) {
    var unused =
        ConsumerServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(HANG)
            .fetch(
                FetchRequest.newBuilder()
                    .setTopic("orders")
                    .setPartition(partition)
                    .setPosition(Position.newBuilder().setLatest(Latest.getDefaultInstance()))
                    .setMaxWaitMs(5_000)
                    .build());
  }

  private static void describe(ManagedChannel channel) {
    var unused =
        TopicServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(HANG)
            .getTopic(GetTopicRequest.newBuilder().setTopic("orders").build());
  }

  private static ManagedChannel channelTo(TestCluster cluster, String policy) {
    List<EquivalentAddressGroup> addresses =
        cluster.running().stream()
            .map(id -> new InetSocketAddress("127.0.0.1", cluster.broker(id).publicPort()))
            .map(EquivalentAddressGroup::new)
            .toList();
    String scheme = "brokers" + cluster.internalPort(1);
    NameResolverRegistry.getDefaultRegistry().register(new Brokers(scheme, addresses));
    return NettyChannelBuilder.forTarget(scheme + ":///all")
        .defaultLoadBalancingPolicy(policy)
        .usePlaintext()
        .build();
  }

  /** Knows the addresses of all brokers, as DNS would. */
  private static final class Brokers extends NameResolverProvider {
    private final String scheme;
    private final List<EquivalentAddressGroup> addresses;

    Brokers(String scheme, List<EquivalentAddressGroup> addresses) {
      this.scheme = scheme;
      this.addresses = addresses;
    }

    @Override
    protected boolean isAvailable() {
      return true;
    }

    @Override
    protected int priority() {
      return 0; // The registry is shared, and DNS must stay its default.
    }

    @Override
    public String getDefaultScheme() {
      return scheme;
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
      return new NameResolver() {
        @Override
        public String getServiceAuthority() {
          return "brokers";
        }

        @Override
        public void start(Listener2 listener) {
          listener.onResult(
              ResolutionResult.newBuilder()
                  .setAddressesOrError(StatusOr.fromValue(addresses))
                  .setAttributes(Attributes.EMPTY)
                  .build());
        }

        @Override
        public void shutdown() {
          // Nothing runs.
        }
      };
    }
  }
}
