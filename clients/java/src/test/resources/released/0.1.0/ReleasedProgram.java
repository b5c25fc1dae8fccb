// SPDX-License-Identifier: Apache-2.0

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ConsumerListener;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.HostAndPort;
import dev.almadia.client.ProducerListener;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.ReadOptions;
import dev.almadia.client.Reader;
import dev.almadia.client.Stretch;
import dev.almadia.client.Subscription;
import dev.almadia.v1.Codec;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.Filter;
import dev.almadia.v1.OnDataLoss;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * A program against client 0.1.0, with its records made by their constructors. It is compiled with
 * the released jar and runs with today's classes, so nothing here may change.
 */
public final class ReleasedProgram implements Supplier<List<String>> {
  @Override
  public List<String> get() {
    List<String> said = new ArrayList<>();
    ProducerOptions producer =
        new ProducerOptions(
            1024,
            Duration.ofMillis(1),
            4096,
            Duration.ofSeconds(2),
            Duration.ofSeconds(3),
            true,
            Codec.CODEC_GZIP,
            new ProducerListener() {},
            true,
            "writer");
    said.add(producer.batchBytes() + " " + producer.withBatchBytes(8192).producerId());

    ConsumerOptions consumer =
        new ConsumerOptions(
            ConsumeOpen.newBuilder().setGroup("billing").build(),
            1 << 20,
            2,
            10,
            Duration.ofSeconds(1),
            true,
            new ConsumerListener() {});
    said.add(consumer.threads() + " " + consumer.withThreads(3).membership().getGroup());

    ReadOptions reading =
        new ReadOptions(
            OnDataLoss.ON_DATA_LOSS_SKIP, Filter.getDefaultInstance(), Duration.ZERO, false);
    said.add(reading.onDataLoss() + " " + reading.withDirect(true).onDataLoss());

    Subscription.Chunk chunk = new Subscription.Chunk(3, List.of(), 5, 6, true, 7, 1, 8);
    said.add(chunk.partition() + " " + chunk.lostRecords() + " " + chunk.stalenessMs());
    Reader.Fetched fetched = new Reader.Fetched(List.of(), 5, 6, 4, 1, 8);
    said.add(fetched.nextOffset() + " " + fetched.logStartOffset() + " " + fetched.servedBy());

    List<HostAndPort> brokers = HostAndPort.parseList("127.0.0.1:1,127.0.0.1:2");
    try (AlmadiaClient first = AlmadiaClient.connect(brokers, Duration.ofSeconds(1));
        AlmadiaClient second = AlmadiaClient.connect("127.0.0.1:1")) {
      said.add(brokers.size() + " " + new Stretch(0, 0, Stretch.NO_END).partition());
    }
    return said;
  }
}
