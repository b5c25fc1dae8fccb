// SPDX-License-Identifier: Apache-2.0
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Creates and deletes topics of a Kafka cluster, and waits until they take writes. */
final class KafkaAdmin {
  private KafkaAdmin() {}

  /**
   * Runs one action.
   *
   * @param args the client's settings with semicolons, then {@code create TOPIC PARTITIONS
   *     [NAME=VALUE]}, {@code delete TOPIC}, {@code in-sync TOPIC} or {@code write TOPIC}
   */
  public static void main(String[] args) throws Exception {
    Properties options = new Properties();
    for (String setting : args[0].split(";")) {
      options.put(setting.split("=")[0], setting.split("=")[1]);
    }
    String action = args[1];
    String topic = args[2];
    try (Admin admin = Admin.create(options)) {
      if (action.equals("delete")) {
        admin.deleteTopics(List.of(topic)).all().get();
        return;
      }
      if (action.equals("in-sync")) {
        awaitInSync(admin, topic);
        return;
      }
      if (action.equals("create")) {
        int brokers = options.getProperty("bootstrap.servers").split(",").length;
        awaitBrokers(admin, brokers);
        Map<String, String> configs = new HashMap<>();
        for (String config : List.of(args).subList(4, args.length)) {
          configs.put(config.split("=")[0], config.split("=")[1]);
        }
        NewTopic wanted = new NewTopic(topic, Integer.parseInt(args[3]), (short) brokers);
        admin.createTopics(List.of(wanted.configs(configs))).all().get();
      }
    }
    writeToEachPartition(options, topic);
  }

  private static void awaitInSync(Admin admin, String topic) throws Exception {
    for (int tries = 0; tries < 600; tries++) {
      LockSupport.parkNanos(500_000_000);
      var described = admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
      if (described.partitions().stream().allMatch(partition -> partition.isr().size() == 3)) {
        return;
      }
    }
    throw new IllegalStateException("the replicas of " + topic + " are not in sync");
  }

  private static void awaitBrokers(Admin admin, int count) throws Exception {
    for (int tries = 0; tries < 600 && admin.describeCluster().nodes().get().size() < count; tries++) {
      LockSupport.parkNanos(100_000_000);
    }
  }

  /**
   * Returns when all leaders and followers are at work. Before that, an idempotent producer's
   * second batch can overtake its first, which then never gets in.
   */
  private static void writeToEachPartition(Properties options, String topic) throws Exception {
    options.put("enable.idempotence", "false");
    var bytes = new ByteArraySerializer();
    try (var producer = new KafkaProducer<>(options, bytes, bytes)) {
      var sent =
          producer.partitionsFor(topic).stream()
              .map(at -> producer.send(new ProducerRecord<>(topic, at.partition(), null, null)))
              .toList();
      for (var result : sent) {
        result.get();
      }
    }
  }
}
