// SPDX-License-Identifier: Apache-2.0
import com.google.protobuf.ByteString;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.Job;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.Stretch;
import dev.almadia.client.TransactionOptions;
import dev.almadia.client.WorkerOptions;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.Record;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;

/** The verbs of run.py with the Java client. */
public final class Driver {
  private static final Duration POLL = Duration.ofSeconds(1);
  private static final AlmadiaClient CLIENT = AlmadiaClient.connect(System.getenv("ALMADIA_SERVER"));

  public static void main(String[] args) throws Exception {
    try (CLIENT) {
      switch (args[0]) {
        case "produce" -> produce(args[1], args[2], Path.of(args[3]));
        case "read" -> read(args[1]);
        case "consume" -> consume(args[1], args[2]);
        case "process" -> process(args[1], args[2]);
        case "transact" -> transact(args[1], args[2]);
        case "work" -> work(args[1], args[2]);
        default -> basics(args[1]);
      }
    }
  }

  private static void produce(String topic, String name, Path stopFile) throws InterruptedException {
    try (var producer = CLIENT.producer(topic, ProducerOptions.defaults())) {
      for (int first = 0; first == 0 || !Files.exists(stopFile); first += 300) {
        var sent =
            IntStream.range(first, first + 300)
                .mapToObj(n -> producer.send(record(name, n), n % 3 == 1 ? Integer.valueOf(2) : null))
                .toList();
        for (int at = 0; at < sent.size(); at++) {
          var stored = sent.get(at).join();
          System.out.println(stored.partition() + " " + stored.offset() + " " + name + "-" + (first + at));
        }
        Thread.sleep(200);
      }
    }
  }

  private static Record record(String name, int n) {
    var record = Record.newBuilder().setValue(ByteString.copyFromUtf8(name + "-" + n));
    return (n % 3 == 0 ? record.setKey(ByteString.copyFromUtf8("k" + n % 50)) : record).build();
  }

  private static void read(String topic) {
    var all = IntStream.range(0, CLIENT.admin().getTopic(topic).getPartitions());
    var subscription = CLIENT.subscribe(topic, all.mapToObj(at -> new Stretch(at, 0, Stretch.NO_END)).toList());
    while (true) {
      var chunk = subscription.poll(POLL);
      if (chunk != null) {
        chunk.records().forEach(r -> System.out.println(r.partition() + " " + r.offset() + " " + r.valueText()));
      }
    }
  }

  private static void consume(String topic, String group) {
    var consumer =
        CLIENT.consumer(
            ConsumerOptions.of(group, topic), r -> System.out.println(r.partition() + " " + r.offset() + " " + r.valueText()));
    consumer.ended().join();
  }

  private static void process(String source, String target) {
    var consumer = CLIENT.exactlyOnce(ConsumerOptions.of(target, source));
    while (true) {
      consumer.process(POLL, (record, output) -> output.send(target, record.keyText(), record.valueText()));
    }
  }

  private static void transact(String first, String second) throws InterruptedException {
    for (int turn = 0; ; turn++) {
      try (var transaction = CLIENT.transaction(TransactionOptions.defaults().withProducerId(first))) {
        int number = Integer.parseInt("0" + transaction.note());
        List.of(first, second).forEach(topic -> transaction.send(topic, null, "" + number));
        transaction.setNote("" + (number + 1));
        if (turn % 4 != 3) {
          transaction.commit();
        }
        System.out.println(number);
      }
      Thread.sleep(50);
    }
  }

  private static void work(String source, String target) {
    var worker = CLIENT.worker(WorkerOptions.of(target, source).withThreads(4), job -> handle(job, target));
    worker.ended().join();
  }

  private static void handle(Job job, String target) {
    int number = Integer.parseInt(job.valueText());
    if (number % 5 == 0 && job.deliveryCount() == 1) {
      throw new IllegalStateException("the work has failed");
    }
    if (number % 2 == 1) {
      System.out.println(number);
      return;
    }
    try (var transaction = CLIENT.transaction(TransactionOptions.defaults())) {
      transaction.accept(job);
      transaction.send(target, null, job.valueText());
      transaction.commit();
    }
  }

  private static void basics(String topic) {
    var config = TopicConfig.newBuilder().setCompaction(Compaction.COMPACTION_ON);
    var create = CreateTopicRequest.newBuilder().setTopic(Topic.newBuilder().setTopic(topic).setPartitions(2).setConfig(config));
    CLIENT.admin().createTopic(create.build());
    System.out.println("partitions " + CLIENT.admin().growTopic(topic, 3).getPartitions());
    System.out.println("listed " + CLIENT.admin().listTopics(topic).size());
    try (var producer = CLIENT.producer(topic, ProducerOptions.defaults())) {
      for (String[] pair : new String[][] {{"a", "old"}, {"a", "größe"}, {"b", "gone"}, {"b", null}, {"", ""}}) {
        producer.send(pair[0], pair[1]).join();
      }
      for (String key : List.of("a", "b", "")) {
        System.out.println("latest " + CLIENT.reader().latest(topic, key).map(r -> "[" + r.valueText() + "]").orElse("none"));
      }
      report(() -> CLIENT.admin().createTopic(create.build()));
      report(() -> producer.send(null, "no key").join());
    }
    CLIENT.admin().deleteTopic(DeleteTopicRequest.newBuilder().setTopic(topic).build());
    report(() -> CLIENT.admin().getTopic(topic));
  }

  private static void report(Runnable attempt) {
    try {
      attempt.run();
    } catch (AlmadiaException | CompletionException thrown) {
      var error = (AlmadiaException) (thrown instanceof AlmadiaException ? thrown : thrown.getCause());
      System.out.println(error.reason() + " " + error.outcome());
    }
  }
}
