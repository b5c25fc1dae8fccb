// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import com.google.protobuf.ByteString;
import dev.almadia.codec.Murmur2;
import dev.almadia.history.Value;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.v1.Codec;
import dev.almadia.v1.Record;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Generates one client's events, without sequence numbers. It resends events while the first
 * attempt is in flight, long afterwards, and mixed with new ones. This models a gateway whose
 * caller retries, or two sources that saw the same event.
 */
public final class Events implements BatchSource {
  /** Their bytes must be the same on every JDK, and gzip is a matter of the JDK. */
  private static final List<Codec> CODECS =
      List.of(Codec.CODEC_UNSPECIFIED, Codec.CODEC_UNSPECIFIED, Codec.CODEC_LZ4, Codec.CODEC_ZSTD);

  private static final int BATCHES_KEPT_MAX = 50;

  private static final double AGAIN_SHARE = 0.4;
  private static final double UNCHANGED_SHARE = 0.7;
  private static final double TWICE_SHARE = 0.05;

  private final Caller caller;
  private final RecordMaker maker;
  private final Codec codec;

  /** Holds the sent events by topic id, the newest last. */
  private final SortedMap<Long, List<List<Event>>> sent = new TreeMap<>();

  public Events(Caller caller) {
    this.caller = caller;
    this.maker = new RecordMaker(caller.process(), caller.client());
    this.codec = caller.random().pick(CODECS);
  }

  @Override
  public ClientBatch next(KnownTopic topic, InFlightBatch.Plan plan) {
    return EventBatch.begin(caller, topic, plan, draw(topic, plan), codec);
  }

  private List<Event> draw(KnownTopic topic, InFlightBatch.Plan plan) {
    SimRandom random = caller.random();
    List<List<Event>> before = sent.computeIfAbsent(topic.topicId(), id -> new ArrayList<>());
    List<Event> batch = new ArrayList<>();
    if (!before.isEmpty() && random.chance(AGAIN_SHARE)) {
      List<Event> old = random.chance(0.3) ? before.get(before.size() - 1) : random.pick(before);
      if (random.chance(UNCHANGED_SHARE)) {
        return old;
      }
      old.stream().filter(event -> random.chance(0.5)).forEach(batch::add);
    }
    int named = batch.isEmpty() ? plan.partition() : batch.get(0).partition();
    for (int left = maker.count(); left > 0; left--) {
      batch.add(random.between(0, batch.size()), make(topic, plan.choice(), named));
    }
    if (random.chance(TWICE_SHARE)) {
      batch.add(random.pick(batch));
    }
    before.add(batch);
    if (before.size() > BATCHES_KEPT_MAX) {
      // Any but the newer half: so some of them are as old as the run, and most are not.
      before.remove(random.below(BATCHES_KEPT_MAX / 2));
    }
    return batch;
  }

  private Event make(KnownTopic topic, InFlightBatch.Choice choice, int named) {
    Value value = maker.next(topic);
    ByteString id = ByteString.copyFromUtf8(value.client() + "-" + value.sequence());
    Record.Builder record = maker.record(value, topic).setRecordId(id);
    int partition =
        switch (choice) {
          case NAMED -> named;
          case KEYED -> {
            ByteString key = maker.key();
            record.setKey(key);
            yield partitionOf(key, topic);
          }
          case BROKER -> partitionOf(id, topic);
        };
    return new Event(value, record.build(), partition);
  }

  private static int partitionOf(ByteString bytes, KnownTopic topic) {
    return Murmur2.partition(bytes.toByteArray(), 0, bytes.size(), topic.partitions());
  }
}
