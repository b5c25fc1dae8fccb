// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Serialized messages, read one level at a time and without a tree of objects. It applies the rules
 * for fields that occur twice: the last value wins, and messages are merged. One thread only.
 *
 * <p>An array of ranges holds a start and an end for each part of a message.
 */
final class Payload {
  /** A group has no length, so each level around it reads it again. This bounds that work. */
  private static final int READS_PER_BYTE = 32;

  private static final int FREE_READS = 4 << 20;

  interface NumberConsumer {
    void accept(long wire) throws Mismatch;
  }

  final byte[] bytes;
  final KnownTypes types;
  private long groupBytesLeft;

  Payload(byte[] bytes, KnownTypes types) {
    this.bytes = bytes;
    this.types = types;
    this.groupBytesLeft = FREE_READS + (long) READS_PER_BYTE * bytes.length;
  }

  ByteString slice(int[] range) {
    return UnsafeByteOperations.unsafeWrap(bytes, range[0], range[1] - range[0]);
  }

  /** The fields that a message has, in the order of their numbers. */
  List<Run> runs(MessageType type, int[] ranges) throws Mismatch {
    return runs(type, ranges, null);
  }

  /** With a writer, unknown fields are copied to it instead of refused. */
  List<Run> runs(MessageType type, int[] ranges, @Nullable WireWriter unknown) throws Mismatch {
    // Each occurrence is its field's number, then the position of its tag.
    long[] found = new long[8];
    int count = 0;
    // For each oneof, the first occurrence since another member was set.
    Map<String, Long> winners = new HashMap<>();
    for (int i = 0; i < ranges.length; i += 2) {
      WireReader in = new WireReader(bytes, ranges[i], ranges[i + 1]);
      while (in.hasMore()) {
        int position = in.position;
        int tag = in.tag();
        if (unknown != null && types.find(type, tag >>> 3) == null) {
          skip(in, tag & 7);
          unknown.raw(Arrays.copyOfRange(bytes, position, in.position));
          continue;
        }
        Field field = types.field(type, tag >>> 3);
        if (!field.acceptsWireType(tag & 7)) {
          throw WireReader.wrongWireType(field, tag & 7);
        }
        skip(in, tag & 7);
        found = count < found.length ? found : Arrays.copyOf(found, count + count / 2);
        found[count++] = (long) field.number << 32 | position;
        if (field.oneof != null) {
          winners.merge(
              field.oneof, found[count - 1], (old, now) -> old >>> 32 == now >>> 32 ? old : now);
        }
      }
    }
    Arrays.sort(found, 0, count);
    List<Run> runs = new ArrayList<>();
    int next = 0;
    while (next < count) {
      Field field = types.field(type, (int) (found[next] >>> 32));
      int from = next;
      while (next < count && found[next] >>> 32 == field.number) {
        next++;
      }
      if (field.oneof != null) {
        from = Arrays.binarySearch(found, from, next, winners.getOrDefault(field.oneof, 0L));
      }
      if (from >= 0) {
        runs.add(new Run(field, found, from, next));
      }
    }
    return runs;
  }

  /** Adds an empty run for each declared field that has none. */
  List<Run> withAbsent(MessageType type, List<Run> runs) {
    List<Run> all = new ArrayList<>();
    int next = 0;
    for (Field field : type.fields) {
      while (next < runs.size() && runs.get(next).field.number < field.number) {
        all.add(runs.get(next++));
      }
      if (next == runs.size() || runs.get(next).field.number > field.number) {
        all.add(new Run(field, new long[0], 0, 0));
      }
    }
    all.addAll(runs.subList(next, runs.size()));
    return all;
  }

  private int skip(WireReader in, int wireType) throws Mismatch {
    int start = in.position;
    int end = in.skip(wireType);
    if (wireType == WireReader.GROUP_START) {
      groupBytesLeft -= end - start;
      if (groupBytesLeft < 0) {
        throw new Mismatch("its groups are nested too deeply for their size");
      }
    }
    return end;
  }

  /** The occurrences of one field, in the order of the wire. */
  final class Run {
    private final Field field;
    private final long[] found;
    private final int from;
    private final int to;

    private Run(Field field, long[] found, int from, int to) {
      this.field = field;
      this.found = found;
      this.from = from;
      this.to = to;
    }

    Field field() {
      return field;
    }

    int size() {
      return to - from;
    }

    /** Whether a field without presence reads as if it were absent. Negative zero does not. */
    boolean isDefault() throws Mismatch {
      if (!field.isNumber()) {
        return field.isRepeated ? size() == 0 : slice(lastRange()).isEmpty();
      }
      if (field.isRepeated) {
        boolean[] isEmpty = {true};
        forEachNumber(_ -> isEmpty[0] = false);
        return isEmpty[0];
      }
      // A reader drops the bits that its type lacks.
      long wire = lastNumber();
      return (int) wire == 0
          && (wire == 0
              || (field.wireType == WireReader.VARINT
                  && Scalars.literal(field.type, wire).equals("0")));
    }

    int[] lastRange() throws Mismatch {
      return size() == 0 ? new int[2] : range(size() - 1);
    }

    long lastNumber() throws Mismatch {
      if (size() == 0) {
        return 0;
      }
      WireReader in = at(size() - 1);
      return in.number(in.tag() & 7);
    }

    void forEachNumber(NumberConsumer consumer) throws Mismatch {
      for (int i = 0; i < size(); i++) {
        WireReader in = at(i);
        if ((in.tag() & 7) == WireReader.LENGTH) {
          in.limit = in.delimitedEnd();
          while (in.hasMore()) {
            consumer.accept(in.number(field.wireType));
          }
        } else {
          consumer.accept(in.number(field.wireType));
        }
      }
    }

    /** The content of one string or message. */
    int[] range(int index) throws Mismatch {
      WireReader in = at(index);
      if ((in.tag() & 7) == WireReader.LENGTH) {
        int end = in.delimitedEnd();
        return new int[] {in.position, end};
      }
      return new int[] {in.position, skip(in, WireReader.GROUP_START)};
    }

    /** All parts of a single message. */
    int[] ranges() throws Mismatch {
      int[] ranges = new int[2 * size()];
      for (int i = 0; i < size(); i++) {
        System.arraycopy(range(i), 0, ranges, 2 * i, 2);
      }
      return ranges;
    }

    private WireReader at(int index) {
      return new WireReader(bytes, (int) found[from + index], bytes.length);
    }
  }
}
