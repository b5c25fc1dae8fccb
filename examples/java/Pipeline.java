// SPDX-License-Identifier: Apache-2.0
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import dev.almadia.v1.Topic;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Reads a topic and writes one audit record for each event, exactly once, although the work fails
 * in the middle of a transaction.
 *
 * <p>usage: java -cp CLASS-PATH examples/java/Pipeline.java HOST:PORT[,...] TOPIC NUMBER_OF_EVENTS
 */
public final class Pipeline {
  public static void main(String[] args) {
    String audit = args[1] + "-audit";
    int events = Integer.parseInt(args[2]);
    var calls = new AtomicInteger();
    long endNanos = System.nanoTime() + Duration.ofMinutes(1).toNanos();
    try (var client = AlmadiaClient.connect(args[0]);
        var consumer = client.exactlyOnce(ConsumerOptions.of(audit, args[1]))) {
      var topic = Topic.newBuilder().setTopic(audit).setPartitions(3);
      client.admin().createTopic(CreateTopicRequest.newBuilder().setTopic(topic).build());
      int committed = 0;
      while ((committed > 0 || count(client, audit) < events) && System.nanoTime() < endNanos) {
        try {
          // One transaction: the offsets of the events, and the records sent for them.
          committed =
              consumer.process(
                  Duration.ofSeconds(1),
                  (event, output) -> {
                    output.send(audit, event.keyText(), event.partition() + "/" + event.offset());
                    if (calls.incrementAndGet() == events / 2) {
                      throw new CancellationException("the work failed");
                    }
                  });
        } catch (CancellationException e) {
          System.out.println("java: a transaction failed, so its events come again");
        }
      }
      if (count(client, audit) != events) {
        throw new AssertionError(count(client, audit) + " audit records, not " + events);
      }
      System.out.printf("java: %d audit records from %d handler calls%n", events, calls.get());
    }
  }

  private static long count(AlmadiaClient client, String topic) {
    var latest = Position.newBuilder().setLatest(Latest.getDefaultInstance()).build();
    var ends = client.admin().resolveOffsets(topic, List.of(), latest);
    return ends.stream().mapToLong(end -> end.getHighWatermark()).sum();
  }
}
