// SPDX-License-Identifier: Apache-2.0
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.DeleteQueueGroupRequest;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.Partition;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.Record;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.SettleResponse;
import dev.almadia.v1.SettleResult;
import dev.almadia.v1.Settlement;
import dev.almadia.v1.WriteOutcome;
import io.grpc.ManagedChannel;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/**
 * Almadia through generated stubs. Workers ask the brokers in turns for the partitions that they
 * lead.
 */
final class GrpcQueues implements QueueClient {
  private record Route(ManagedChannel channel, ReceiveRequest request) {}

  private final Topic topic;
  private final AlmadiaClient client;

  /** By broker id, which starts at 1. */
  private final List<ManagedChannel> channels;

  private List<Partition> partitions;
  private Producer producer;
  private String group;

  GrpcQueues(Topic topic) {
    this.topic = topic;
    this.client = AlmadiaClient.connect(String.join(",", topic.servers()));
    this.channels =
        topic.servers().stream().map(ClientOptions::of).map(AlmadiaClient::openChannel).toList();
  }

  @Override
  public Sender sender(int batchBytes, int lingerMillis) {
    var options =
        ProducerOptions.defaults()
            .withBatchBytes(batchBytes)
            .withLinger(Duration.ofMillis(lingerMillis));
    producer = client.producer(topic.name(), options);
    return (partition, value) ->
        producer.send(
            Record.newBuilder().setValue(UnsafeByteOperations.unsafeWrap(value)).build(),
            partition);
  }

  @Override
  public void createGroup(String name) {
    QueueServiceGrpc.newBlockingStub(channels.get(0))
        .createQueueGroup(
            CreateQueueGroupRequest.newBuilder().setGroup(name).addTopics(topic.name()).build());
    group = name;
    partitions = client.admin().listPartitions(topic.name());
  }

  @Override
  public Worker worker(int number, int workers, int records) {
    List<Route> routes = new ArrayList<>();
    for (Partition partition : partitions) {
      int leader = partition.getLeaderBrokerId();
      var request =
          ReceiveRequest.newBuilder()
              .setGroup(group)
              .setTopic(topic.name())
              .setMaxRecords(records)
              .setMaxWaitMs(WAIT_MILLIS);
      partitions.stream()
          .filter(other -> other.getLeaderBrokerId() == leader)
          .forEach(other -> request.addPartitions(other.getPartition()));
      routes.add(new Route(channels.get(leader - 1), request.build()));
    }
    return new StubWorker(routes, number);
  }

  /** One Settle is in flight beside the next Receive. */
  private final class StubWorker implements Worker {
    private final List<Route> routes;
    private int turn;
    private List<LeasedRecord> leased;
    private Future<SettleResponse> settling =
        CompletableFuture.completedFuture(SettleResponse.getDefaultInstance());

    StubWorker(List<Route> routes, int turn) {
      this.routes = routes;
      this.turn = turn;
    }

    @Override
    public List<ByteBuffer> receive() throws Exception {
      turn = (turn + 1) % routes.size();
      Route route = routes.get(turn);
      leased =
          QueueServiceGrpc.newBlockingStub(route.channel).receive(route.request).getRecordsList();
      for (SettleResult result : settling.get().getResultsList()) {
        if (result.getOutcome() != WriteOutcome.WRITE_OUTCOME_APPLIED) {
          throw new IllegalStateException("not accepted: " + result);
        }
      }
      return leased.stream().map(job -> job.getRecord().getValue().asReadOnlyByteBuffer()).toList();
    }

    @Override
    public void settle() {
      var request = SettleRequest.newBuilder().setGroup(group).setTopic(topic.name());
      for (LeasedRecord job : leased) {
        request.addSettlements(
            Settlement.newBuilder()
                .setLease(job.getLease())
                .setAction(SettleAction.SETTLE_ACTION_ACCEPT));
      }
      settling =
          QueueServiceGrpc.newFutureStub(routes.get(turn).channel)
              .withExecutor(Runnable::run)
              .settle(request.build());
    }
  }

  @Override
  public void close() {
    try (client;
        Producer closed = producer) {
      if (group != null) {
        QueueServiceGrpc.newBlockingStub(channels.get(0))
            .deleteQueueGroup(DeleteQueueGroupRequest.newBuilder().setGroup(group).build());
      }
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }
}
