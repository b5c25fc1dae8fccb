// SPDX-License-Identifier: Apache-2.0
import com.google.protobuf.ByteString;
import dev.almadia.client.Acknowledged;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.Job;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.WorkerOptions;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import dev.almadia.v1.Topic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;

/** The verbs of jobs.py with the Java client. */
public final class JobsDriver {
  private static final Duration TIMEOUT = Duration.ofSeconds(Long.parseLong(System.getenv().getOrDefault("JOBS_TIMEOUT", "10")));
  private static final Duration POLL = Duration.ofMillis(500);
  private static final AlmadiaClient CLIENT = connect();

  public static void main(String[] args) throws Exception {
    List<String> rest = List.of(args).subList(2, args.length);
    try (CLIENT) {
      switch (args[0]) {
        case "send" -> {
          for (String part : rest) {
            send(args[1], part);
          }
        }
        case "deadline" -> deadline(args[1]);
        case "work" -> work(args[1], rest);
        case "batches" -> batches(args[1], args[2], rest.subList(1, rest.size()));
        default -> manual(args[1], args[2]);
      }
    }
  }

  private static AlmadiaClient connect() {
    return AlmadiaClient.connect(ClientOptions.to(System.getenv("ALMADIA_SERVER")).timeout(TIMEOUT).build());
  }

  private static Producer producer(String topic) {
    return CLIENT.producer(topic, ProducerOptions.defaults());
  }

  private static Record.Builder record(String value) {
    return Record.newBuilder().setValue(ByteString.copyFromUtf8(value));
  }

  private static Record withId(String value) {
    return record(value).setRecordId(ByteString.copyFromUtf8(value.equals("c") ? "" : value)).build();
  }

  private static void print(Object... words) {
    System.out.println(String.join(" ", Arrays.stream(words).map(word -> Objects.toString(word, "-")).toList()));
  }

  private static String result(CompletableFuture<Acknowledged> sent) {
    return sent.handle((stored, thrown) -> thrown instanceof AlmadiaException error ? error.reason() + " " + error.outcome() : "stored").join();
  }

  private static void send(String prefix, String part) throws InterruptedException {
    switch (part) {
      case "ids" -> ids(prefix);
      case "delay" -> delay(prefix);
      case "bad" -> bad(prefix + "-compact");
      case "recreate" -> recreate(prefix + "-again");
      case "shared" -> shared(prefix + "-shared");
      default -> {
        AlmadiaClient forgotten = connect();
        Producer producer = forgotten.producer(prefix + "-exit", ProducerOptions.defaults());
        IntStream.range(0, 100).forEach(n -> producer.send(null, "" + n));
        forgotten.producer(prefix + "-compact", ProducerOptions.defaults()).send(null, "unseen");
      }
    }
  }

  private static void ids(String prefix) {
    for (List<String> values : List.of(List.of("a", "b", "a", "c", "b"), List.of("a", "d"))) {
      try (Producer producer = producer(prefix + "-ids")) {
        var sent = values.stream().map(value -> producer.send(withId(value))).toList();
        for (int at = 0; at < sent.size(); at++) {
          Acknowledged stored = sent.get(at).join();
          print("ids", values.get(at), stored.partition(), stored.offset(), stored.duplicate() ? "duplicate" : "new");
        }
      }
    }
    for (int partition = 0; partition < 3; partition++) {
      var request = FetchRequest.newBuilder().setTopic(prefix + "-ids").setPartition(partition);
      CLIENT.reader().fetch(request.build()).records().forEach(read -> print("read", read.valueText(), read.recordIdText()));
    }
    try (Producer producer = producer(prefix + "-plain")) {
      List.of("x", "y").forEach(value -> producer.send(withId(value)).join());
    }
  }

  private static void delay(String prefix) {
    try (Producer later = producer(prefix + "-later"); Producer plain = producer(prefix + "-plain")) {
      print("delay soon", result(later.sendAfter(record("soon").build(), Duration.ofSeconds(600))));
      print("delay fixed", result(later.sendAt(record("fixed").build(), Instant.now().plusSeconds(1_200))));
      print("delay late", result(later.sendAfter(record("late").build(), Duration.ofSeconds(7_200))));
      print("delay unheard", result(plain.sendAfter(record("unheard").build(), Duration.ofSeconds(600))));
      var header = Header.newBuilder().setKey("almadia-deliver-at").setValue(ByteString.copyFromUtf8("1700000000"));
      print("delay seconds", result(later.send(record("seconds").addHeaders(header).build())));
    }
  }

  private static void bad(String topic) {
    Map<String, CompletableFuture<Acknowledged>> sent = new LinkedHashMap<>();
    try (Producer producer = producer(topic)) {
      for (String name : List.of("good-0", "long-id", "good-1", "no-key", "good-2", "large", "good-3")) {
        var record = record(name.equals("large") ? "x".repeat(200_000) : name).setKey(ByteString.copyFromUtf8("k"));
        record.setRecordId(ByteString.copyFromUtf8(name.equals("long-id") ? "x".repeat(200) : ""));
        sent.put(name, producer.send((name.equals("no-key") ? record.clearKey() : record).build()));
      }
      sent.forEach((name, one) -> print("bad", name, result(one)));
    }
  }

  private static void recreate(String topic) {
    try (Producer producer = producer(topic)) {
      producer.send(null, "before").join();
      CLIENT.admin().deleteTopic(DeleteTopicRequest.newBuilder().setTopic(topic).build());
      CLIENT.admin().createTopic(CreateTopicRequest.newBuilder().setTopic(Topic.newBuilder().setTopic(topic).setPartitions(1)).build());
      print("recreate", result(producer.send(null, "after")));
    }
  }

  private static void shared(String topic) throws InterruptedException {
    try (AlmadiaClient client = connect()) {
      List<Thread> threads = IntStream.range(0, 4).mapToObj(t -> new Thread(() -> IntStream.range(0, 25).forEach(n -> client.send(topic, null, "" + (25 * t + n))))).toList();
      threads.forEach(Thread::start);
      for (Thread thread : threads) {
        thread.join();
      }
    }
  }

  private static void deadline(String topic) {
    try (Producer producer = CLIENT.producer(topic, ProducerOptions.defaults().withTimeouts(TIMEOUT, TIMEOUT))) {
      long beganNanos = System.nanoTime();
      for (int n = 0; n < 10; n++) {
        producer.send(null, "lost").whenComplete((stored, thrown) -> print("deadline", ((AlmadiaException) thrown).outcome(), (System.nanoTime() - beganNanos) / 1_000_000));
      }
      producer.flush(Duration.ofMinutes(1));
    }
  }

  private static void work(String group, List<String> settings) {
    WorkerOptions options = WorkerOptions.of(group, group);
    for (String setting : settings) {
      int value = Integer.parseInt(setting.split("=")[1]);
      options = switch (setting.split("=")[0]) {
        case "concurrency" -> options.withThreads(value);
        case "job_timeout" -> options.withJobTimeout(Duration.ofSeconds(value));
        case "stop_timeout" -> options.withCloseTimeout(Duration.ofSeconds(value));
        default -> options.withUntilEmpty(true);
      };
    }
    var worker = CLIENT.worker(options, job -> {
      print("begin", job.valueText(), job.deliveryCount(), job.isLastDelivery() ? "last" : "-", job.recordIdText());
      try {
        handle(job, group);
      } finally {
        print("end", job.valueText());
      }
    });
    worker.ended().join();
  }

  private static void handle(Job job, String group) throws InterruptedException {
    switch (job.valueText().split("-")[0]) {
      case "slow" -> Thread.sleep(600);
      case "crash" -> crashAfter(300);
      case "postpone" -> {
        if (!Files.exists(Path.of(group + ".go"))) {
          job.postpone(Duration.ofMillis(200));
        }
      }
      case "fail" -> throw new IllegalStateException("outer", new IOException("inner"));
      case "garbled" -> throw new IllegalStateException((char) 0xD800 + "é".repeat(5_000));
      case "hang" -> new CountDownLatch(1).await();
      case "deaf" -> new Semaphore(0).acquireUninterruptibly();
      default -> {}
    }
  }

  private static void crashAfter(long ms) throws InterruptedException {
    Thread.sleep(ms);
    Runtime.getRuntime().halt(9);
  }

  private static void batches(String topic, String group, List<String> fatal) throws InterruptedException {
    var consumer = CLIENT.consumer(ConsumerOptions.of(group, topic).withPollRecords(10));
    while (true) {
      List<String> values = consumer.poll(POLL).stream().map(ConsumedRecord::valueText).toList();
      if (values.stream().anyMatch(fatal::contains)) {
        crashAfter(1_500);
      }
      if (!values.isEmpty()) {
        print("batch", String.join(" ", values));
      }
    }
  }

  private static void manual(String topic, String group) {
    var consumer = CLIENT.consumer(ConsumerOptions.of(group, topic).withManualCommits());
    for (int count = 0; ; ) {
      for (ConsumedRecord record : consumer.poll(POLL)) {
        print("got", record.valueText(), record.recordIdText());
        if (++count % 10 == 0) {
          consumer.commit(List.of(record));
          print("committed");
        }
      }
    }
  }
}
