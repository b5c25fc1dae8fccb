// SPDX-License-Identifier: Apache-2.0
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** BROKERS: commits one record after another with the client's defaults, and prints each one's milliseconds. */
public final class Commits {
  public static void main(String[] args) {
    Map<String, Object> settings = Map.of("bootstrap.servers", args[0], "transactional.id", "commits");
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    for (int number = 0; ; number++) {
      long start = System.nanoTime();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("commits", "" + number, "" + number));
      // The client looks for unsent batches before it takes its lock. Without a flush, a commit can overtake the only record.
      producer.flush();
      producer.commitTransaction();
      System.out.println((System.nanoTime() - start) / 1_000_000);
    }
  }
}
