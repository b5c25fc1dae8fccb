// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static dev.almadia.client.Hang.HANG;
import static dev.almadia.client.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.ReceiveResponse;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.SettleResponse;
import dev.almadia.v1.WriteOutcome;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How programs end that close nothing. Each runs in a JVM of its own. */
class ExitTest {
  private final List<SettleAction> settled = new CopyOnWriteArrayList<>();
  private final NamedCluster cluster = new NamedCluster(1);
  private ScriptedServer server;
  private Process process;
  @TempDir private Path folder;

  /** The arguments are the server and the name of the program. */
  static final class Program {
    private Program() {}

    public static void main(String[] args) {
      AlmadiaClient client =
          AlmadiaClient.connect(ClientOptions.to(args[0]).timeout(HANG).flushTimeout(HANG).build());
      WorkerOptions options = WorkerOptions.of("mail", "jobs");
      Thread main = Thread.currentThread();
      switch (args[1]) {
        case "refused" -> {
          var unused =
              client.producer("t", ProducerOptions.defaults()).send(KeyValues.record("k", "v"), 7);
        }
        case "empties" ->
            client.worker(
                options.withUntilEmpty(true),
                job -> {
                  main.join();
                  var unused = client.send("t", "key", "result");
                });
        case "blocks" ->
            client.worker(
                options.withCloseTimeout(Duration.ZERO),
                job -> {
                  System.out.println("began");
                  new CountDownLatch(1).await();
                });
        case "exits" ->
            client.worker(options.withCloseTimeout(Duration.ofHours(1)), job -> System.exit(7));
        default -> throw new IllegalArgumentException(args[1]);
      }
    }
  }

  /** Has one empty job. */
  private final class Queue extends QueueServiceGrpc.QueueServiceImplBase {
    private final AtomicBoolean isLeased = new AtomicBoolean();

    @Override
    public void receive(ReceiveRequest request, StreamObserver<ReceiveResponse> out) {
      ReceiveResponse.Builder answer = ReceiveResponse.newBuilder().setLeaseMs(3_600_000);
      if (isLeased.getAndSet(true)) {
        answer.setEmptyReason(QueueEmptyReason.QUEUE_EMPTY_REASON_CAUGHT_UP);
      } else {
        answer.addRecordsBuilder().setLease("lease");
      }
      out.onNext(answer.build());
      out.onCompleted();
    }

    @Override
    public void settle(SettleRequest request, StreamObserver<SettleResponse> out) {
      settled.add(request.getSettlements(0).getAction());
      SettleResponse.Builder answer = SettleResponse.newBuilder();
      answer.addResultsBuilder().setOutcome(WriteOutcome.WRITE_OUTCOME_APPLIED);
      out.onNext(answer.build());
      out.onCompleted();
    }
  }

  private void start(String program) throws IOException {
    server = new ScriptedServer(new Queue(), cluster.broker());
    process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Program.class.getName(),
                server.address().toString(),
                program)
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("output").toFile())
            .start();
  }

  @AfterEach
  void stop() {
    process.destroyForcibly();
    server.close();
  }

  private String output() throws IOException {
    return Files.readString(folder.resolve("output"));
  }

  private int exitCode() {
    await().until(() -> !process.isAlive());
    return process.exitValue();
  }

  @Test
  void anUnseenFailureIsLoggedAsAnErrorAndHaltsNothing() throws Exception {
    start("refused");

    assertThat(exitCode()).isZero();
    assertThat(output()).contains("almadia: error at exit (PARTITION_NOT_FOUND)");
  }

  @Test
  void aWorkerKeepsTheJvmAliveUntilItEnds() throws Exception {
    start("empties");

    assertThat(exitCode()).isZero();
    assertThat(cluster.log(0)).containsExactly("result");
    assertThat(settled).containsExactly(SettleAction.SETTLE_ACTION_ACCEPT);
  }

  @Test
  void sigtermCostsARunningJobNoAttempt() throws Exception {
    start("blocks");
    await().until(() -> output().contains("began"));
    process.destroy();

    assertThat(exitCode()).isEqualTo(143);
    assertThat(settled).containsExactly(SettleAction.SETTLE_ACTION_RETURN);
  }

  @Test
  void anExitDoesNotWaitForTheHandlerThatCalledIt() throws Exception {
    start("exits");

    assertThat(exitCode()).isEqualTo(7);
    assertThat(settled).isEmpty();
  }
}
