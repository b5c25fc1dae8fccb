// SPDX-License-Identifier: Apache-2.0
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.GroupConsumer;
import java.io.PrintStream;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A member of a consumer group on the Java client. Writes a line for each record, {@code time
 * partition offset}, before it is committed.
 *
 * <p>usage: java -cp CLASS-PATH Member.java HOST:PORT[,...] GROUP TOPIC MEMBER_ID [SECONDS]: the
 * thousandth record takes so long. SIGTERM leaves the group.
 */
public final class Member {
  private static final long SLOW_RECORD = 1_000;

  public static void main(String[] args) throws Exception {
    long slowSeconds = args.length > 4 ? Long.parseLong(args[4]) : 0;
    AtomicLong count = new AtomicLong();
    PrintStream out = System.out;
    AlmadiaClient client = AlmadiaClient.connect(args[0]);
    GroupConsumer consumer =
        client.consumer(
            ConsumerOptions.of(args[1], args[2]).withMemberId(args[3]),
            record -> {
              out.println(line(record));
              if (count.incrementAndGet() == SLOW_RECORD && slowSeconds > 0) {
                System.err.println("slow: " + line(record));
                TimeUnit.SECONDS.sleep(slowSeconds);
              }
            });
    consumer.ended().join();
  }

  private static String line(ConsumedRecord record) {
    return System.currentTimeMillis() + " " + record.partition() + " " + record.offset();
  }
}
