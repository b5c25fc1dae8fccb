// SPDX-License-Identifier: Apache-2.0
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.transaction.KafkaTransactionManager;

/** Copies spring-in to spring-out in a transactional listener, which fails now and then. */
public final class SpringCopy {
  public static void main(String[] args) throws InterruptedException {
    var producers =
        new DefaultKafkaProducerFactory<>(
            Map.of("bootstrap.servers", args[0], "linger.ms", 0), new StringSerializer(), new StringSerializer());
    producers.setTransactionIdPrefix("spring-");
    var template = new KafkaTemplate<>(producers);
    var calls = new AtomicInteger();
    MessageListener<String, String> listener =
        record -> {
          var sent = template.send("spring-out", record.value());
          if (calls.incrementAndGet() % 500 == 0) {
            sent.join();
            throw new IllegalStateException("a planned rollback");
          }
        };
    var container = new ContainerProperties("spring-in");
    container.setMessageListener(listener);
    container.setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", args[0],
            "group.id", "spring",
            "group.protocol", "consumer",
            "auto.offset.reset", "earliest");
    var consumers = new DefaultKafkaConsumerFactory<>(settings, new StringDeserializer(), new StringDeserializer());
    new KafkaMessageListenerContainer<>(consumers, container).start();
    Thread.currentThread().join();
  }
}
