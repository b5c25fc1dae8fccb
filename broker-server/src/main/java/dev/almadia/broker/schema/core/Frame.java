// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.schemas.Framed;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.SchemaLimits;
import dev.almadia.v1.Record;
import dev.almadia.v1.SchemaType;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A key or value that names its schema, in Confluent's wire format.
 *
 * <pre>
 * 0, and an id of 4 bytes, big-endian; or 1, and a GUID of 16 bytes
 * for Protobuf: a count and as many message indexes, as zigzag varints; 0 alone is the first message
 * </pre>
 *
 * These bytes are a prefix of the data, or the value of a header. The header wins, and all of the
 * data are then the payload.
 *
 * @param id 0 if a GUID names the schema
 * @param guid empty if an id does
 * @param rest the bytes behind id or GUID
 * @param whole the data if a header names the schema; null if a prefix does
 */
public record Frame(int id, ByteString guid, ByteString rest, @Nullable ByteString whole) {
  private static final int ID_END = 5;
  private static final int GUID_END = 17;

  /**
   * Null if the record lacks this part, or the part names no schema.
   *
   * @throws MismatchException if its header is malformed, so that no deserializer would read it
   */
  public static @Nullable Frame of(Record record, Part part) throws MismatchException {
    ByteString data = part.dataOf(record);
    if (data == null) {
      return null;
    }
    ByteString header = part.headerOf(record);
    if (header == null) {
      return ofPrefix(data);
    }
    Frame frame = read(header, data);
    if (frame == null) {
      throw new MismatchException(
          "", "the header " + part.headerName() + " holds neither an id nor a GUID");
    }
    return frame;
  }

  /** Null if the data do not begin with a prefix. */
  static @Nullable Frame ofPrefix(ByteString data) {
    return read(data, null);
  }

  /** Ids begin at 1, so a small number of eight bytes is no prefix. */
  private static @Nullable Frame read(ByteString bytes, @Nullable ByteString whole) {
    if (bytes.size() >= ID_END && bytes.byteAt(0) == 0) {
      int id = 0;
      for (int at = 1; at < ID_END; at++) {
        id = (id << 8) | (bytes.byteAt(at) & 0xFF);
      }
      return id > 0 ? new Frame(id, ByteString.EMPTY, bytes.substring(ID_END), whole) : null;
    }
    return bytes.size() >= GUID_END && bytes.byteAt(0) == 1
        ? new Frame(0, bytes.substring(1, GUID_END), bytes.substring(GUID_END), whole)
        : null;
  }

  /** The prefix that names a schema by its id. */
  public static ByteString prefix(int id, SchemaType type, List<Integer> message) {
    ByteString.Output out = ByteString.newOutput(ID_END + 1 + 2 * message.size());
    out.write(0);
    for (int shift = 24; shift >= 0; shift -= 8) {
      out.write(id >>> shift);
    }
    if (type == SchemaType.SCHEMA_TYPE_PROTOBUF) {
      List<Integer> indexes = isFirst(message) ? List.of() : message;
      writeNumber(out, indexes.size());
      indexes.forEach(index -> writeNumber(out, index));
    }
    return out.toByteString();
  }

  /** A whole key or value. */
  static ByteString write(int id, SchemaType type, Framed record) {
    ByteString prefix = prefix(id, type, record.indexes());
    if (record.isPadded()) {
      int last = prefix.size() - 1;
      byte[] padded = {(byte) (prefix.byteAt(last) | 0x80), 0};
      prefix = prefix.substring(0, last).concat(ByteString.copyFrom(padded));
    }
    return prefix.concat(record.bytes());
  }

  static boolean isFirst(List<Integer> message) {
    return message.isEmpty() || message.equals(List.of(0));
  }

  private static void writeNumber(ByteString.Output out, int number) {
    int left = number << 1;
    for (; left >>> 7 != 0; left >>>= 7) {
      out.write(left | 0x80);
    }
    out.write(left);
  }

  public boolean isInHeader() {
    return whole != null;
  }

  /** Null if the registry lacks it. */
  public @Nullable StoredSchema schemaIn(Registry registry) {
    return id > 0 ? registry.schema(id) : registry.schemaWithGuid(guid);
  }

  /** Such as "id 17". */
  String name() {
    return id > 0 ? "id " + id : "GUID " + Identities.textOf(guid);
  }

  Framed payload(SchemaType type) throws MismatchException {
    if (type != SchemaType.SCHEMA_TYPE_PROTOBUF || (whole != null && rest.isEmpty())) {
      return new Framed(whole == null ? rest : whole);
    }
    Numbers numbers = new Numbers(rest);
    int count = numbers.next();
    if (count > SchemaLimits.LEVELS) {
      throw malformedIndexes();
    }
    List<Integer> message = new ArrayList<>(count);
    while (message.size() < count) {
      message.add(numbers.next());
    }
    boolean isPadded =
        count > 1 && rest.byteAt(numbers.at - 1) == 0 && rest.byteAt(numbers.at - 2) < 0;
    return new Framed(
        whole == null ? rest.substring(numbers.at) : whole,
        isFirst(message) ? List.of() : message,
        isPadded);
  }

  /**
   * Whether {@link #rest} may be a Protobuf message without indexes, as KafkaJS writes it. No
   * message begins with a byte below 8, because field numbers begin at 1.
   */
  boolean mayLackIndexes(SchemaType type) {
    return type == SchemaType.SCHEMA_TYPE_PROTOBUF
        && whole == null
        && (rest.isEmpty() || (rest.byteAt(0) & 0xFF) >= 8);
  }

  private static MismatchException malformedIndexes() {
    return new MismatchException("", "Protobuf's message indexes are missing or malformed");
  }

  /** Reads zigzag varints that are not negative. */
  private static final class Numbers {
    private final ByteString bytes;
    private int at;

    Numbers(ByteString bytes) {
      this.bytes = bytes;
    }

    int next() throws MismatchException {
      long value = 0;
      for (int shift = 0; shift < Integer.SIZE && at < bytes.size(); shift += 7) {
        byte next = bytes.byteAt(at++);
        value |= (long) (next & 0x7F) << shift;
        if (next >= 0) {
          if ((value & 1) != 0 || value >>> 1 > Integer.MAX_VALUE) {
            break;
          }
          return (int) (value >>> 1);
        }
      }
      throw malformedIndexes();
    }
  }
}
