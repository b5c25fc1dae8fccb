// SPDX-License-Identifier: Apache-2.0
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Ten applications, each with its own user, topics, group, ACLs and quota. The arguments are the
 * CA's file and the start of all passwords. Each line of input is a command, answered by "done".
 */
public final class Applications {
  private static final List<String> NAMES =
      IntStream.range(0, 10).mapToObj(n -> "app" + n).toList();

  private final Map<String, List<Thread>> running = new ConcurrentHashMap<>();
  private final String ca;
  private final String secret;

  private interface Work {
    void run(String name) throws Exception;
  }

  private Applications(String ca, String secret) {
    this.ca = ca;
    this.secret = secret;
  }

  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, thrown) -> {
          thrown.printStackTrace();
          System.exit(1);
        });
    Applications all = new Applications(args[0], args[1]);
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split(" ");
      switch (words[0]) {
        case "prepare" -> all.prepare(words[1]);
        case "producers" -> all.start(words[0], name -> all.produce(name, words[1]));
        case "consumers" -> all.start(words[0], name -> all.consume(name, words[1]));
        case "rights" -> all.printRights(words[1]);
        case "stop" -> all.stop(words[1]);
        default -> throw new IllegalArgumentException(line);
      }
      System.out.println("done");
    }
    System.exit(0);
  }

  private void prepare(String servers) throws Exception {
    List<AclBinding> acls = new ArrayList<>();
    for (String rule :
        List.of(
            "mirror ALLOW READ TOPIC LITERAL *",
            "mirror ALLOW DESCRIBE_CONFIGS TOPIC LITERAL *",
            "mirror ALLOW DESCRIBE GROUP LITERAL *",
            "mirror ALLOW DESCRIBE CLUSTER LITERAL kafka-cluster",
            "mirror ALLOW DESCRIBE_CONFIGS CLUSTER LITERAL kafka-cluster")) {
      acls.add(acl(rule));
    }
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
      addUser(admin, "mirror");
      setQuota(admin, null, "consumer_byte_rate", 5_000_000);
      for (String name : NAMES) {
        addUser(admin, name);
        setQuota(admin, name, "producer_byte_rate", 100_000 + NAMES.indexOf(name));
        admin
            .createTopics(
                List.of(
                    new NewTopic(name + ".events", 2, (short) 1),
                    new NewTopic(name + ".audit", 1, (short) 1)))
            .all()
            .get();
        for (String rule :
            List.of(
                "@ ALLOW READ TOPIC PREFIXED @.",
                "@ ALLOW WRITE TOPIC PREFIXED @.",
                "@ DENY ALL TOPIC LITERAL @.audit",
                "@ ALLOW READ GROUP LITERAL @",
                "@ ALLOW WRITE TRANSACTIONAL_ID LITERAL @")) {
          acls.add(acl(rule.replace("@", name)));
        }
      }
      admin.createAcls(acls).all().get();
    }
  }

  private static AclBinding acl(String rule) {
    String[] words = rule.split(" ");
    return new AclBinding(
        new ResourcePattern(
            ResourceType.valueOf(words[3]), words[5], PatternType.valueOf(words[4])),
        new AccessControlEntry(
            "User:" + words[0],
            "*",
            AclOperation.valueOf(words[2]),
            AclPermissionType.valueOf(words[1])));
  }

  private void addUser(Admin admin, String name) throws Exception {
    var scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
    admin
        .alterUserScramCredentials(
            List.of(new UserScramCredentialUpsertion(name, scram, secret + name)))
        .all()
        .get();
  }

  private static void setQuota(Admin admin, String user, String key, double rate) throws Exception {
    Map<String, String> entity = new HashMap<>();
    entity.put(ClientQuotaEntity.USER, user);
    var change =
        new ClientQuotaAlteration(
            new ClientQuotaEntity(entity), List.of(new ClientQuotaAlteration.Op(key, rate)));
    admin.alterClientQuotas(List.of(change)).all().get();
  }

  private Map<String, Object> login(String name, String servers) {
    Map<String, Object> settings = new HashMap<>();
    settings.put("bootstrap.servers", servers);
    settings.put("security.protocol", "SASL_SSL");
    settings.put("ssl.truststore.type", "PEM");
    settings.put("ssl.truststore.location", ca);
    settings.put("sasl.mechanism", "SCRAM-SHA-512");
    settings.put(
        "sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\";"
            .formatted(name, secret + name));
    return settings;
  }

  private void start(String kind, Work work) {
    running.put(kind, new ArrayList<>());
    for (String name : NAMES) {
      Thread thread =
          new Thread(
              () -> {
                try {
                  work.run(name);
                } catch (Exception e) {
                  throw new IllegalStateException(name, e);
                }
              });
      running.get(kind).add(thread);
      thread.start();
    }
  }

  private void stop(String kind) throws InterruptedException {
    for (Thread thread : running.remove(kind)) {
      thread.join();
    }
  }

  private void produce(String name, String servers) throws Exception {
    Map<String, Object> settings = login(name, servers);
    boolean isTransactional = NAMES.indexOf(name) < 2;
    if (isTransactional) {
      settings.put("transactional.id", name);
    }
    try (var producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      if (isTransactional) {
        producer.initTransactions();
      }
      while (running.containsKey("producers")) {
        String value = UUID.randomUUID().toString();
        if (isTransactional) {
          producer.beginTransaction();
        }
        producer.send(new ProducerRecord<>(name + ".events", value, value)).get();
        if (isTransactional) {
          producer.commitTransaction();
        }
        System.out.println("sent " + name + " " + value);
        Thread.sleep(300);
      }
    }
  }

  private void consume(String name, String servers) {
    Map<String, Object> settings = login(name, servers);
    settings.putAll(
        Map.of(
            "group.id",
            name,
            "auto.offset.reset",
            "earliest",
            "isolation.level",
            "read_committed"));
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(name + ".events"));
      while (running.containsKey("consumers")) {
        consumer
            .poll(Duration.ofMillis(500))
            .forEach(one -> System.out.println("read " + name + " " + one.value()));
      }
    }
  }

  /** Prints the topics that each application may see. */
  private void printRights(String servers) throws Exception {
    for (String name : NAMES) {
      try (Admin admin = Admin.create(login(name, servers))) {
        admin
            .listTopics()
            .names()
            .get()
            .forEach(topic -> System.out.println("sees " + name + " " + topic));
      }
    }
  }
}
