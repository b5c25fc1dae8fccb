// SPDX-License-Identifier: Apache-2.0

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.ClientTracer;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.PreparedBatch;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.ReadRecord;
import dev.almadia.client.TokenSource;
import dev.almadia.client.TransactionOptions;
import dev.almadia.client.TransactionWriter;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * A program that uses what client 0.2.0 added, and implements its new interfaces. It is compiled
 * with the released jar and runs with today's classes, so nothing here may change.
 */
public final class ReleasedProgram implements Supplier<List<String>> {
  @Override
  public List<String> get() {
    List<String> said = new ArrayList<>();
    Record record = Record.getDefaultInstance();
    ReadRecord read = new ReadRecord(1, 2, 3, record, "t1");
    ConsumedRecord consumed = new ConsumedRecord("orders", 1, 2, 3, 4, record, "t2");
    said.add(read.transactionId() + " " + consumed.transactionId() + " " + consumed.topic());

    TokenSource tokens = () -> "secret";
    ClientOptions options =
        ClientOptions.to("127.0.0.1:1")
            .name("shop")
            .timeout(Duration.ofSeconds(1))
            .tracer(new ClientTracer() {})
            .tls()
            .token(tokens)
            .build();
    try {
      said.add(options.name() + " " + options.timeout() + " " + options.token().get().token());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    said.add("" + options.tracer().transaction().send("orders", record).equals(record));

    TransactionWriter output =
        new TransactionWriter() {
          @Override
          public void send(String topic, Record sent, Integer partition) {
            String text = sent.getKey().toStringUtf8() + " " + sent.getValue().toStringUtf8();
            said.add(topic + " " + text + " " + partition);
          }

          @Override
          public void sendBatch(String topic, PreparedBatch batch, int partition) {}
        };
    output.send("debits", "alice", "10");

    TransactionOptions transaction =
        TransactionOptions.defaults()
            .withProducerId("import")
            .withTimeout(Duration.ofMinutes(1))
            .withProducerOptions(ProducerOptions.defaults());
    try {
      transaction.withTimeout(Duration.ofSeconds(-1));
    } catch (IllegalArgumentException e) {
      said.add(e.getClass().getSimpleName());
    }

    try (AlmadiaClient client = AlmadiaClient.connect(ClientOptions.of("127.0.0.1:1"))) {
      said.add((client.access() != null) + " " + (client.transactions() != null));
    }
    return said;
  }
}
