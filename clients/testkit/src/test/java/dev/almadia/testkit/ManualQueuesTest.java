// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ReadRecord;
import dev.almadia.client.Worker;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles the code blocks of the manual's section on queues in Java, and runs them in the page's
 * order.
 */
@Tag("integration")
class ManualQueuesTest {
  @RegisterExtension static final AlmadiaExtension ALMADIA = AlmadiaExtension.oneBroker();

  private static final Pattern BLOCK = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL);

  /** What each block hands to the test. A new block needs an entry, and a check below. */
  private static final List<String> RESULTS = List.of("null", "isKnown", "worker", "null");

  private static final String PROGRAM =
      """
      import com.google.protobuf.ByteString;
      import dev.almadia.client.*;
      import dev.almadia.v1.LeasedRecord;
      import dev.almadia.v1.QueueConfig;
      import dev.almadia.v1.Record;
      import java.time.Duration;
      import java.util.List;

      public record Readme(AlmadiaClient client, List<String> mails) {
        void send(String address) {
          mails.add(address);
        }
        %s
      }
      """;

  private final AlmadiaClient client = ALMADIA.client();
  private final List<String> mails = new CopyOnWriteArrayList<>();

  private static void compile(Path folder) throws Exception {
    String page = Files.readString(Path.of("../../docs/java.md"));
    List<String> blocks =
        BLOCK
            .matcher(page.substring(page.indexOf("\n## Queues"), page.indexOf("\n## Transactions")))
            .results()
            .map(found -> found.group(1))
            .toList();
    assertThat(blocks).hasSameSizeAs(RESULTS);
    StringBuilder methods = new StringBuilder();
    for (int i = 0; i < blocks.size(); i++) {
      methods.append(
          "public Object block"
              + i
              + "() {\n"
              + blocks.get(i)
              + "return "
              + RESULTS.get(i)
              + ";\n}\n");
    }
    Path source = Files.writeString(folder.resolve("Readme.java"), PROGRAM.formatted(methods));
    String[] arguments = {
      "-proc:none", "-cp", System.getProperty("java.class.path"), source.toString()
    };
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
  }

  private static Object run(Object readme, int block) throws ReflectiveOperationException {
    return readme.getClass().getMethod("block" + block).invoke(readme);
  }

  private List<ReadRecord> stored(String topic) {
    return client.reader().fetch(FetchRequest.newBuilder().setTopic(topic).build()).records();
  }

  private long accepted() {
    return client.admin().queues().get("mail").getQueues(0).getStats().getAccepted();
  }

  @Test
  @Timeout(300)
  void eachBlockDoesWhatThePageSays(@TempDir Path folder) throws Exception {
    compile(folder);
    for (String name : List.of("jobs", "jobs.dead", "reminders", "sent")) {
      Topic.Builder topic =
          Topic.newBuilder()
              .setTopic(name)
              .setPartitions(1)
              .setConfig(TopicConfig.newBuilder().setDedupWindowMs(3_600_000));
      client.admin().createTopic(CreateTopicRequest.newBuilder().setTopic(topic).build());
    }
    try (var loader =
        new URLClassLoader(new URL[] {folder.toUri().toURL()}, getClass().getClassLoader())) {
      Object readme = loader.loadClass("Readme").getConstructors()[0].newInstance(client, mails);
      checkWorker(readme);
      checkReminder(readme);
      checkTransaction(readme);
      checkPlainCalls(readme);
    }
  }

  private void checkWorker(Object readme) throws Exception {
    run(readme, 0);

    assertThat(mails).containsExactly("ada@example.com");
    assertThat(accepted()).isEqualTo(1);
  }

  private void checkReminder(Object readme) throws Exception {
    client
        .admin()
        .queues()
        .create("remind", QueueConfig.newBuilder().setScheduled(true).build(), "reminders");

    assertThat(run(readme, 1)).isEqualTo(true);
    assertThat(stored("reminders")).map(ReadRecord::recordIdText).containsExactly("order-7");
    assertThat(client.queue("remind", "reminders").receive(1, Duration.ZERO).getEmptyReason())
        .isEqualTo(QueueEmptyReason.QUEUE_EMPTY_REASON_WAITING);
  }

  private void checkTransaction(Object readme) throws Exception {
    client.send("jobs", null, "bo@example.com").join();

    try (Worker worker = (Worker) run(readme, 2)) {
      await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> accepted() == 2 && !stored("sent").isEmpty());
      assertThat(worker.ended()).isNotDone();
    }
    assertThat(stored("sent")).map(ReadRecord::valueText).containsExactly("bo@example.com");
  }

  private void checkPlainCalls(Object readme) throws Exception {
    client.send("jobs", null, "cy@example.com").join();

    run(readme, 3);

    assertThat(mails).endsWith("cy@example.com");
    assertThat(accepted()).isEqualTo(3);
  }
}
