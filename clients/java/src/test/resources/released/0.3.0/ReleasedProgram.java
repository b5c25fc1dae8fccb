// SPDX-License-Identifier: Apache-2.0

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.Job;
import dev.almadia.client.JobHandler;
import dev.almadia.client.QueueAdmin;
import dev.almadia.client.QueueClient;
import dev.almadia.client.Worker;
import dev.almadia.client.WorkerListener;
import dev.almadia.client.WorkerOptions;
import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.SettleAction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * A program that uses what client 0.3.0 added, and implements its new interfaces. It is compiled
 * with the released jar and runs with today's classes, so nothing here may change.
 */
public final class ReleasedProgram implements Supplier<List<String>> {
  @Override
  public List<String> get() {
    List<String> said = new ArrayList<>();
    WorkerOptions plain = WorkerOptions.of("mail", "jobs");
    said.add(plain.threads() + " " + plain.closeTimeout() + " " + plain.untilEmpty());

    WorkerListener listener =
        new WorkerListener() {
          @Override
          public void idle(QueueEmptyReason reason, String advice) {
            said.add(reason + " " + advice);
          }
        };
    WorkerOptions options =
        new WorkerOptions("mail", "jobs", 2, Duration.ofSeconds(5), true, WorkerListener.NONE)
            .withThreads(8)
            .withCloseTimeout(Duration.ZERO)
            .withListener(listener);
    said.add(options.group() + " " + options.topic() + " " + options.threads());
    said.add(options.closeTimeout() + " " + options.untilEmpty());
    options.listener().idle(QueueEmptyReason.QUEUE_EMPTY_REASON_PAUSED, "resume it");
    options.listener().settled(null, SettleAction.SETTLE_ACTION_ACCEPT);
    try {
      options.withThreads(0);
    } catch (IllegalArgumentException e) {
      said.add(e.getClass().getSimpleName());
    }

    JobHandler handler = Job::giveBack;
    try (AlmadiaClient client = AlmadiaClient.connect(ClientOptions.of("127.0.0.1:1"))) {
      QueueClient queue = client.queue("mail", "jobs");
      QueueAdmin queues = client.admin().queues();
      said.add(queue.group() + " " + queue.topic() + " " + (queues != null));
      Supplier<Worker> start = () -> client.worker(options, handler);
      said.add("" + (start != null));
    }
    return said;
  }
}
