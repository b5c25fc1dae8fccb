// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.partition.core.producer.ProducerState.Numbering;
import dev.almadia.broker.partition.core.producer.ProducerState.Run;
import dev.almadia.broker.partition.core.producer.ProducerState.Span;
import dev.almadia.broker.transport.core.WireReader;
import dev.almadia.broker.transport.core.WireWriter;
import dev.almadia.raft.core.NewerVersionException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a producer table: a version, then count and states of the lasting producers, then the
 * same for the transient ones, in order. An empty table has no bytes. Numbers are varints and runs
 * are delta-encoded, so a typical producer takes about 40 bytes.
 *
 * <p>A table with Kafka producers has the next version, which adds them and the highest evicted id.
 */
final class ProducerTableCodec {
  /** How {@link Numbering} is written. */
  private static final int NONE = 0;

  private static final int NAMED = 1;
  private static final int ROUTED = 2;

  private static final int VERSION = 3;
  private static final int VERSION_WITH_KAFKA = 4;
  private static final int ID_BYTES_MAX = 128;
  private static final int FIRST_BYTES = 256;

  private ProducerTableCodec() {}

  /**
   * The encoded states of the lasting, transient and Kafka producers, and the highest id of an
   * evicted Kafka producer.
   */
  record Table(List<Map<String, byte[]>> kinds, long kafkaEvictedMax) {}

  /** The producers of one kind. {@code states} shows each encoded state to a visitor, in order. */
  record Kind(int size, Consumer<BiConsumer<String, byte[]>> states) {}

  static byte[] encode(List<Kind> kinds, long kafkaEvictedMax) {
    boolean hasKafka = kinds.get(2).size() > 0 || kafkaEvictedMax >= 0;
    if (!hasKafka && kinds.stream().allMatch(kind -> kind.size() == 0)) {
      return new byte[0];
    }
    WireWriter out = new WireWriter(FIRST_BYTES);
    out.varint(hasKafka ? VERSION_WITH_KAFKA : VERSION);
    for (Kind kind : kinds.subList(0, hasKafka ? 3 : 2)) {
      out.varint(kind.size());
      kind.states().accept((producerId, state) -> put(out, producerId, state));
    }
    if (hasKafka) {
      out.varint(kafkaEvictedMax);
    }
    return out.toByteArray();
  }

  private static void put(WireWriter out, String producerId, byte[] state) {
    byte[] id = producerId.getBytes(StandardCharsets.UTF_8);
    out.varint(id.length);
    out.raw(id, 0, id.length);
    out.raw(state, 0, state.length);
  }

  /** Decodes the result of {@link #bytesOf}. */
  static ProducerState stateOf(byte[] bytes) {
    return state(WireReader.ofChecked(bytes, 0), bytes.length);
  }

  static byte[] bytesOf(ProducerState state) {
    WireWriter out = new WireWriter(FIRST_BYTES);
    out.varint(state.epoch());
    out.varint(state.session());
    out.varint(numberOf(state.numbering()));
    out.varint(state.lastSequence());
    out.varint(state.lastOffset() + 1);
    out.varint(state.lastAppendMs());
    out.varint(state.runs().size());
    long sequence = 0;
    long offset = 0;
    for (int i = 0; i < state.runs().size(); i++) {
      Run run = state.runs().get(i);
      SequenceRange range = run.range();
      out.varint(range.firstSequence() - sequence);
      out.varint(range.count());
      out.varint(range.lastSequence() - range.firstSequence() - (range.count() - 1));
      out.varint(run.firstOffset() - offset);
      sequence = range.lastSequence();
      offset = run.firstOffset() + range.count();
    }
    out.varint(state.complete().size());
    sequence = 0;
    for (Span span : state.complete()) {
      out.varint(span.first() - sequence);
      out.varint(span.last() - span.first());
      sequence = span.last();
    }
    return out.toByteArray();
  }

  /**
   * Reads a table. Null if the bytes are none that this version can read.
   *
   * @throws NewerVersionException if a newer version wrote them
   */
  static @Nullable Table decode(byte[] bytes) {
    List<Map<String, byte[]>> kinds =
        List.of(new LinkedHashMap<>(), new LinkedHashMap<>(), new LinkedHashMap<>());
    if (bytes.length == 0) {
      return new Table(kinds, -1);
    }
    WireReader in = WireReader.ofChecked(bytes, 0);
    int end = bytes.length;
    try {
      long version = in.number(end);
      if (version > VERSION_WITH_KAFKA) {
        throw new NewerVersionException("producers in version " + version);
      }
      if (version < VERSION) {
        return null;
      }
      boolean hasKafka = version == VERSION_WITH_KAFKA;
      for (Map<String, byte[]> kind : kinds.subList(0, hasKafka ? 3 : 2)) {
        for (long left = in.number(end); left > 0; left--) {
          int length = in.count(end, Math.min(ID_BYTES_MAX, end));
          String id = new String(bytes, in.at(), length, StandardCharsets.UTF_8);
          in.moveTo(in.at() + length);
          kind.put(id, bytesOf(state(in, end)));
        }
      }
      long kafkaEvictedMax = hasKafka ? in.number(end) : -1;
      return in.at() < end ? null : new Table(kinds, kafkaEvictedMax);
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      return null;
    }
  }

  private static ProducerState state(WireReader in, int end) {
    long epoch = in.number(end);
    long session = in.number(end);
    Numbering numbering = numberingOf(in.count(end, ROUTED));
    long lastSequence = in.number(end);
    long lastOffset = in.number(end) - 1;
    long lastAppendMs = in.number(end);
    int size = in.count(end, FrozenLimits.RUNS_OF_PRODUCER_MAX);
    Runs.Builder runs = new Runs.Builder(size);
    long sequence = 0;
    long offset = 0;
    for (int left = size; left > 0; left--) {
      long first = sequence + in.number(end);
      int count = in.count(end, Integer.MAX_VALUE);
      long last = first + count - 1 + in.number(end);
      Run run = new Run(new SequenceRange(first, last, count), offset + in.number(end));
      runs.add(run);
      sequence = last;
      offset = run.firstOffset() + count;
    }
    return new ProducerState(
        epoch,
        session,
        numbering,
        lastSequence,
        lastOffset,
        lastAppendMs,
        runs.build(),
        complete(in, end));
  }

  private static List<Span> complete(WireReader in, int end) {
    List<Span> complete = new ArrayList<>();
    long sequence = 0;
    for (int left = in.count(end, FrozenLimits.SPANS_OF_PRODUCER_MAX); left > 0; left--) {
      long first = sequence + in.number(end);
      sequence = first + in.number(end);
      complete.add(new Span(first, sequence));
    }
    return complete;
  }

  private static int numberOf(Numbering numbering) {
    return switch (numbering) {
      case NONE -> NONE;
      case NAMED -> NAMED;
      case ROUTED -> ROUTED;
    };
  }

  private static Numbering numberingOf(int number) {
    return switch (number) {
      case NAMED -> Numbering.NAMED;
      case ROUTED -> Numbering.ROUTED;
      default -> Numbering.NONE;
    };
  }
}
