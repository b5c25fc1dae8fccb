// SPDX-License-Identifier: Apache-2.0
import com.google.protobuf.ByteString;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.GroupConsumer;
import dev.almadia.client.Headers;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.WorkerOptions;
import dev.almadia.v1.Codec;
import dev.almadia.v1.Record;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;

/** The survey's tasks with Almadia's Java client. */
record WithAlmadia(Task task, AlmadiaClient client, int count) {
  private static final Duration PATIENCE = Duration.ofMinutes(10);

  static void main(String[] args) throws Exception {
    Task task = Task.of(args);
    ClientOptions options = ClientOptions.of(task.text("servers"));
    String ca = task.text("ca");
    try (var client = AlmadiaClient.connect(ca == null ? options : options.withCa(Path.of(ca)))) {
      new WithAlmadia(task, client, task.number("count")).run();
    }
  }

  private void run() throws Exception {
    switch (task.name()) {
      case "produce", "wait" -> produce(task.name().equals("wait"));
      case "consume", "follow" -> consume(task.name().equals("follow"));
      case "copy" -> copy();
      case "transact" -> transact(task.number("each"), task.number("spread"));
      case "work" -> work();
      case "get" -> get(task.number("keys"));
      default -> throw new IllegalArgumentException("there is no task " + task.name());
    }
  }

  private Record recordAt(int number, Map<String, String> headers) {
    Task.Pair pair = task.recordAt(number);
    Record.Builder record =
        Record.newBuilder()
            .setKey(ByteString.copyFrom(pair.key()))
            .setValue(ByteString.copyFrom(pair.value()));
    headers.forEach((name, value) -> Headers.set(record, name, value));
    return record.build();
  }

  private void produce(boolean isWaiting) throws Exception {
    Map<String, String> headers = task.headers();
    ProducerOptions options = ProducerOptions.defaults();
    options = task.text("codec") == null ? options : options.withCompression(Codec.CODEC_GZIP);
    options = isWaiting ? options.withLinger(Duration.ZERO) : options;
    try (var producer = client.producer(task.text("output"), options)) {
      producer.send(recordAt(0, headers)).join();
      Task.measured(
          () -> {
            for (int number = 0; number < count; number++) {
              Task.Pair pair = task.recordAt(number);
              var sent =
                  headers.isEmpty()
                      ? producer.send(pair.key(), pair.value())
                      : producer.send(recordAt(number, headers));
              if (isWaiting) {
                sent.join();
              }
            }
            if (!producer.flush(PATIENCE)) {
              throw new IllegalStateException("the records were not acknowledged in time");
            }
          });
    }
  }

  private ConsumerOptions member() {
    return ConsumerOptions.of(task.text("group"), task.text("input"));
  }

  private void consume(boolean isLive) throws Exception {
    if (isLive) {
      GroupConsumer consumer = client.consumer(member());
      read(consumer, 1);
      Task.measured(() -> read(consumer, count));
    } else {
      Task.measured(() -> read(client.consumer(member()), count));
    }
  }

  private static void read(GroupConsumer consumer, int records) {
    Task.repeat(
        records,
        () -> {
          var polled = consumer.poll(Task.POLL);
          polled.forEach(record -> Objects.requireNonNull(record.valueBytes()));
          return polled.size();
        });
  }

  private void copy() throws Exception {
    String topic = task.text("output");
    Task.measured(
        () -> {
          var consumer = client.exactlyOnce(member());
          Task.repeat(
              count,
              () -> consumer.process(Task.POLL, (input, out) -> out.send(topic, input.record())));
        });
  }

  private void transact(int each, int spread) throws Exception {
    String topic = task.text("output");
    Task.measured(
        () -> {
          for (int sent = 0; sent < count; sent += each) {
            try (var transaction = client.transaction()) {
              for (int number = 0; number < each; number++) {
                Integer partition = spread == 0 ? null : Integer.valueOf(number % spread);
                transaction.send(topic, recordAt(number, Map.of()), partition);
              }
              transaction.commit();
            }
          }
        });
  }

  private void work() throws Exception {
    var options = WorkerOptions.of(task.text("group"), task.text("input"));
    CountDownLatch left = new CountDownLatch(count);
    Task.measured(
        () -> {
          client.worker(options.withThreads(task.number("threads")), _ -> left.countDown());
          left.await();
        });
  }

  private void get(int keys) throws Exception {
    Task.measured(
        () -> {
          for (long number = 0; number < count; number++) {
            client.reader().latest(task.text("input"), "key-" + number * 7919 % keys).orElseThrow();
          }
        });
  }
}
