// SPDX-License-Identifier: Apache-2.0
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.QueueServiceGrpc.QueueServiceBlockingStub;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.SettleResult;
import dev.almadia.v1.Settlement;
import io.grpc.ManagedChannel;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/**
 * Writes numbered jobs to the topics "plain" and "ordered", and works on them with generated stubs. Each topic has a queue group of its name.
 *
 * <p>The argument names the servers. Each delivery is printed before it is settled: topic, number, key, partition, delivery count and time. Any
 * input ends the writing, which prints "written COUNT". The workers go on until the process is ended.
 */
public final class QueueWorkers {
  private static final int WORKERS = 6;
  private static final long JOB_NANOS = 5_000_000;
  private static final long RETRY_NANOS = 10_000_000;

  /** A prime, so that each key gets poison. */
  private static final int KEYS = 101;

  /** A broker that dies or stops causes these. The client's transport reports a closed channel as UNKNOWN. */
  private static final Set<Code> PASSING = Set.of(Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED, Code.CANCELLED, Code.UNKNOWN);

  private final List<ManagedChannel> channels;
  private final String topic;
  private int broker;

  private QueueWorkers(List<ManagedChannel> channels, String topic, int broker) {
    this.channels = channels;
    this.topic = topic;
    this.broker = broker;
  }

  public static void main(String[] args) throws IOException {
    Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> fail(thrown));
    var channels = Arrays.stream(args[0].split(",")).map(ClientOptions::of).map(AlmadiaClient::openChannel).toList();
    for (int i = 0; i < WORKERS; i++) {
      new Thread(new QueueWorkers(channels, "plain", i % channels.size())::work).start();
      new Thread(new QueueWorkers(channels, "ordered", i % channels.size())::work).start();
    }
    long number = 0;
    ProducerOptions once = ProducerOptions.defaults();
    try (AlmadiaClient client = AlmadiaClient.connect(args[0]);
        Producer plain = client.producer("plain", once);
        Producer ordered = client.producer("ordered", once)) {
      for (; System.in.available() == 0; number++) {
        for (Producer producer : List.of(plain, ordered)) {
          producer.send("key-" + number % KEYS, Long.toString(number)).exceptionally(QueueWorkers::fail);
        }
        LockSupport.parkNanos(JOB_NANOS);
      }
    }
    System.out.println("written " + number);
  }

  private static <T> T fail(Throwable thrown) {
    thrown.printStackTrace();
    Runtime.getRuntime().halt(1);
    return null;
  }

  private void work() {
    var receive = ReceiveRequest.newBuilder().setGroup(topic).setTopic(topic).setMaxRecords(50).setMaxWaitMs(2_000).build();
    while (true) {
      List<LeasedRecord> jobs = call(stub -> stub.receive(receive)).getRecordsList();
      var settle = SettleRequest.newBuilder().setGroup(topic).setTopic(topic);
      // Backwards, so that two jobs of a key in one answer show as a wrong order.
      for (int i = jobs.size() - 1; i >= 0; i--) {
        settle.addSettlements(Settlement.newBuilder().setLease(jobs.get(i).getLease()).setAction(process(jobs.get(i))));
      }
      while (!jobs.isEmpty() && !call(stub -> stub.settle(settle.build())).getResultsList().stream().allMatch(QueueWorkers::isFinal)) {
        LockSupport.parkNanos(RETRY_NANOS);
      }
    }
  }

  /** Each hundredth ordered job is poison: half of those are rejected, and the others always fail. As many fail only once. */
  private SettleAction process(LeasedRecord job) {
    long number = Long.parseLong(job.getRecord().getValue().toStringUtf8());
    String key = job.getRecord().getKey().toStringUtf8();
    System.out.println(
        topic + " " + number + " " + key + " " + job.getPartition() + " " + job.getDeliveryCount() + " " + System.currentTimeMillis());
    boolean fails = number % 100 == 0 || (number % 100 == 50 && job.getDeliveryCount() == 1);
    if (topic.equals("plain") || !fails) {
      return SettleAction.SETTLE_ACTION_ACCEPT;
    }
    return number % 200 == 0 ? SettleAction.SETTLE_ACTION_REJECT : SettleAction.SETTLE_ACTION_RELEASE;
  }

  /** A repeated release may find its record leased again. A lost accept shows as a second delivery. */
  private static boolean isFinal(SettleResult result) {
    if (result.hasFailure()) {
      System.err.println(System.currentTimeMillis() + " " + result.getFailure().getReason() + ": " + result.getFailure().getMessage());
    }
    return !result.hasFailure() || result.getFailure().getReason().equals("LEASE_LOST");
  }

  /** Repeats a failed call at another broker. */
  private <T> T call(Function<QueueServiceBlockingStub, T> call) {
    while (true) {
      try {
        return call.apply(QueueServiceGrpc.newBlockingStub(channels.get(broker)).withDeadlineAfter(5, TimeUnit.SECONDS));
      } catch (StatusRuntimeException e) {
        if (!PASSING.contains(e.getStatus().getCode())) {
          throw e;
        }
        System.err.println(System.currentTimeMillis() + " " + e.getMessage());
        broker = (broker + ThreadLocalRandom.current().nextInt(1, channels.size())) % channels.size();
        channels.get(broker).resetConnectBackoff();
        LockSupport.parkNanos(RETRY_NANOS);
      }
    }
  }
}
