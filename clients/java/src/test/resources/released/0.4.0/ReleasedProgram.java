// SPDX-License-Identifier: Apache-2.0

import dev.almadia.client.Acknowledged;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.Job;
import dev.almadia.client.MirrorAdmin;
import dev.almadia.client.SchemaClient;
import dev.almadia.client.WorkerListener;
import dev.almadia.client.WorkerOptions;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.Record;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A program that uses what client 0.4.0 added, and overrides its new default methods. It is
 * compiled with the released jar and runs with today's classes, so nothing here may change.
 */
public final class ReleasedProgram implements Supplier<List<String>> {
  @Override
  public List<String> get() {
    List<String> said = new ArrayList<>();
    WorkerOptions plain = WorkerOptions.of("mail", "jobs");
    said.add(plain.jobTimeout() + " '" + plain.name() + "'");

    WorkerListener listener =
        new WorkerListener() {
          @Override
          public void early(Job job, String advice) {
            said.add(advice);
          }

          @Override
          public void recovered() {
            said.add("recovered");
          }
        };
    WorkerOptions options =
        new WorkerOptions("mail", "jobs", 2, Duration.ZERO, true, listener, Duration.ZERO, "first")
            .withJobTimeout(Duration.ofMinutes(2))
            .withName("second")
            .withThreads(8);
    said.add(options.jobTimeout() + " " + options.name() + " " + options.threads());
    options.listener().early(null, "schedule the queue");
    options.listener().stillRetrying(null);
    options.listener().recovered();
    try {
      options.withJobTimeout(Duration.ofSeconds(-1));
    } catch (IllegalArgumentException e) {
      said.add(e.getClass().getSimpleName());
    }

    ClientOptions unreachable = ClientOptions.of("127.0.0.1:1");
    said.add("" + unreachable.flushTimeout());
    try (AlmadiaClient client = AlmadiaClient.connect(unreachable)) {
      SchemaClient schemas = client.schemas();
      MirrorAdmin mirrors = client.mirrors();
      // A method reference is linked where it stands, so it needs no broker.
      BiFunction<String, List<Record>, List<DecodedRecord>> decode = schemas::decode;
      Supplier<List<Mirror>> list = mirrors::list;
      BiFunction<String, Record, CompletableFuture<Acknowledged>> send = client::send;
      BiConsumer<Job, Duration> postpone = Job::postpone;
      Predicate<Job> isLast = Job::isLastDelivery;
      said.add(List.of(decode, list, send, postpone, isLast).size() + " methods");
    }
    return said;
  }
}
