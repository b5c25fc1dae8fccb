// SPDX-License-Identifier: Apache-2.0
import com.google.protobuf.ByteString;
import dev.almadia.client.Acknowledged;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.GroupConsumer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.Record;
import dev.almadia.v1.TopicPartition;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** The commands of members.py with the Java client. */
public final class MembersDriver {
  private static final Duration POLL = Duration.ofMillis(200);

  /** As in the other clients. A first join may meet a restart, or a busy machine. */
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  public static void main(String[] args) throws Exception {
    Map<String, Member> members = new HashMap<>();
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      List<String> words = List.of(line.split(" "));
      String name = words.get(1);
      switch (words.get(0)) {
        case "start" -> {
          members.put(name, new Member(name, words.get(3), words.get(4), words.subList(5, words.size())));
          report(name, words.get(2), members.get(name)::run);
        }
        case "send" -> report(name, words.get(2), client -> send(client, words.subList(3, words.size())));
        default -> members.get(name).steer(words.get(0));
      }
    }
    Runtime.getRuntime().halt(0);
  }

  private static void report(String name, String servers, Consumer<AlmadiaClient> work) {
    new Thread(() -> {
      String failure = "";
      try (AlmadiaClient client = AlmadiaClient.connect(ClientOptions.to(servers).timeout(TIMEOUT).build())) {
        work.accept(client);
      } catch (RuntimeException | LinkageError e) {
        failure = e.toString().replace('\n', ' ');
      }
      System.out.println(name + " ended " + failure);
    }).start();
  }

  private static void send(AlmadiaClient client, List<String> words) {
    List<CompletableFuture<Acknowledged>> results = new ArrayList<>();
    try (var producer = client.producer(words.get(0), ProducerOptions.defaults())) {
      for (int number = 0; number < Integer.parseInt(words.get(2)); number++) {
        Record record = Record.newBuilder().setValue(ByteString.copyFromUtf8(String.valueOf(number))).build();
        results.add(producer.send(record, Integer.valueOf(words.get(1))));
        sleep(Long.parseLong(words.get(3)));
      }
      results.forEach(CompletableFuture::join);
    }
  }

  private static void sleep(long ms) {
    try {
      Thread.sleep(ms);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /** What a record's value makes the program throw. */
  private static final class Failure extends RuntimeException {}

  private static final class Member {
    private final String name;
    private final Map<String, String> given = new HashMap<>();
    private final ConsumerOptions options;
    private final Set<String> seen = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<GroupConsumer> opened = new CompletableFuture<>();
    private volatile boolean isReleased;
    private volatile boolean isStopped;
    private volatile boolean hasQuit;

    Member(String name, String group, String topics, List<String> settings) {
      this.name = name;
      settings.forEach(each -> given.put(each.split("=")[0], each.split("=")[1]));
      options = topics.contains("*") ? ConsumerOptions.matching(group, topics) : ConsumerOptions.of(group, topics.split(","));
    }

    private ConsumerOptions with(ConsumerOptions options, String option, String value) {
      return switch (option) {
        case "handler" -> options.withThreads(Integer.parseInt(value));
        case "member_id" -> options.withMemberId(value);
        case "latest" -> options.withInitialPosition(Position.newBuilder().setLatest(Latest.getDefaultInstance()).build());
        case "manual" -> options.withManualCommits().withOnRevoke(this::revoke);
        case "never_commits" -> options.withManualCommits();
        case "at_most_once" -> options.withAtMostOnce();
        case "resume_window" -> options.withResumeWindow(Duration.ofSeconds(Long.parseLong(value)));
        case "revoke_timeout" -> options.withRevokeTimeout(Duration.ofSeconds(Long.parseLong(value)));
        case "session_timeout" -> options.withSessionTimeout(Duration.ofSeconds(Long.parseLong(value)));
        default -> options;
      };
    }

    private void revoke(TopicPartition partition) {
      System.out.println(name + " revoke " + partition.getTopic() + " " + partition.getPartition());
      opened.join().commit();
    }

    void run(AlmadiaClient client) {
      ConsumerOptions wanted = options;
      for (var setting : given.entrySet()) {
        wanted = with(wanted, setting.getKey(), setting.getValue());
      }
      if (given.containsKey("output")) {
        transform(client, wanted, given.get("output"));
        return;
      }
      boolean hasHandler = given.containsKey("handler");
      try (GroupConsumer consumer = hasHandler ? client.consumer(wanted, this::handle) : client.consumer(wanted)) {
        opened.complete(consumer);
        boolean goesOn = true;
        while (goesOn && !hasQuit) {
          goesOn = hasHandler ? supervise(consumer) : poll(consumer);
        }
      }
    }

    private boolean supervise(GroupConsumer consumer) {
      sleep(POLL.toMillis());
      consumer.ended().getNow(null);
      return !isStopped;
    }

    /** A stop takes effect after a further poll, because only that counts the last records as processed. */
    private boolean poll(GroupConsumer consumer) {
      List<ConsumedRecord> records = consumer.poll(POLL);
      if (isStopped) {
        return false;
      }
      for (ConsumedRecord record : records) {
        try {
          if (!handle(record)) {
            break;
          }
        } catch (Failure e) {
          if (!hasQuit) {
            seek(record, record.offset());
          }
          break;
        }
      }
      return true;
    }

    private void transform(AlmadiaClient client, ConsumerOptions wanted, String output) {
      try (var consumer = client.exactlyOnce(wanted)) {
        while (!isStopped) {
          try {
            consumer.process(POLL, (record, writer) -> {
              writer.send(output, null, "debit " + record.offset());
              handle(record);
              writer.send(output, null, "credit " + record.offset());
            });
          } catch (Failure e) {
            // The records come again.
          }
        }
      }
    }

    private void seek(ConsumedRecord record, long offset) {
      TopicPartition source = TopicPartition.newBuilder().setTopic(record.topic()).setPartition(record.partition()).build();
      opened.join().seek(source, Position.newBuilder().setOffset(offset).build());
    }

    /** Returns whether the rest of a poll is still wanted. */
    private boolean handle(ConsumedRecord record) {
      String place = record.topic() + " " + record.partition() + " " + record.offset();
      System.out.println(name + " begin " + place);
      String[] value = (record.valueText() + "-0").split("-");
      boolean isNew = seen.add(place);
      String kind = !isNew && List.of("fail", "back").contains(value[0]) ? "ok" : value[0];
      switch (kind) {
        case "back", "rewind" -> {
          seek(record, record.offset() - Long.parseLong(value[1]));
          if (kind.equals("rewind")) {
            opened.join().commit();
            hasQuit = true;
          }
          return false;
        }
        case "fail" -> throw new Failure();
        case "broken" -> {
          if (!isReleased) {
            throw new Failure();
          }
        }
        case "quit" -> {
          hasQuit = true;
          throw new Failure();
        }
        case "slow" -> sleep(Long.parseLong(value[1]));
        case "hold" -> {
          while (!isReleased) {
            sleep(100);
          }
        }
        default -> {}
      }
      System.out.println(name + " done " + place);
      return true;
    }

    void steer(String verb) {
      switch (verb) {
        case "pause" -> {
          opened.join().pause(opened.join().assignment());
          System.out.println(name + " paused");
        }
        case "resume" -> opened.join().resume(opened.join().assignment());
        case "list" -> opened.join().stoppedPartitions().forEach(each -> System.out.println(name + " stopped " + each.getTopic() + " " + each.getPartition()));
        default -> {
          isStopped |= verb.equals("stop");
          isReleased = true;
        }
      }
    }
  }
}
