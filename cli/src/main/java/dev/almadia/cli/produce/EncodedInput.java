// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.input.InputSchema;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.SchemaClient;
import dev.almadia.codec.text.Documents;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.v1.DocumentOrigin;
import dev.almadia.v1.EncodeRequest;
import dev.almadia.v1.EncodeResponse;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * An input whose keys or values a broker turns from JSON into the form of a schema. The records
 * before a bad one come first, and then its failure. One thread.
 */
final class EncodedInput implements RecordInput, AutoCloseable {
  private final SchemaClient schemas;
  private final List<Part> parts = new ArrayList<>();
  private final UnaryOperator<Item> withKey;
  private final InputThread ahead;
  private final Deque<Item> ready = new ArrayDeque<>();
  private @Nullable IOException failure;

  /**
   * Keys or values.
   *
   * @param request names their version, and has no documents
   * @param schemaId of that version; 0 if only decoded keys are encoded, which name their own
   */
  private record Part(EncodeRequest request, int schemaId, boolean isVersionNamed) {
    String field() {
      return request.getIsKey() ? "key" : "value";
    }

    /** Null for a missing key, a tombstone, and base64, which is encoded already. */
    @Nullable ByteString jsonOf(InputThread.Read read) {
      Record record = read.item().record();
      boolean isSet = request.getIsKey() ? record.hasKey() : record.hasValue();
      if (!isSet || !read.documents().containsKey(field())) {
        return null;
      }
      return request.getIsKey() ? record.getKey() : record.getValue();
    }

    DocumentOrigin originOf(InputThread.Read read) {
      return read.documents().getOrDefault(field(), Documents.NEW);
    }

    InputThread.Read with(InputThread.Read read, ByteString data) {
      Item item = read.item();
      Record.Builder record = item.record().toBuilder();
      Documents.store(record, request.getIsKey(), data, originOf(read));
      return new InputThread.Read(item.with(record.build(), item.partition()), read.documents());
    }
  }

  /**
   * Fixes the versions for the whole run, and begins to read.
   *
   * @param source opens the input, given the schemas of "key" and "value"
   * @param wanted for keys and values, without documents
   * @param withKey adds the key of the command line
   * @throws AlmadiaException if there is no such schema
   */
  EncodedInput(
      Function<Map<String, InputSchema>, RecordInput> source,
      SchemaClient schemas,
      List<EncodeRequest> wanted,
      UnaryOperator<Item> withKey) {
    this.schemas = schemas;
    this.withKey = withKey;
    Map<String, InputSchema> types = new HashMap<>();
    for (EncodeRequest request : wanted) {
      EncodeResponse found = schemas.encode(request);
      Part part =
          new Part(
              request.toBuilder().setVersion(found.getVersion()).build(),
              found.getSchemaId(),
              request.getVersion() != 0);
      parts.add(part);
      types.put(
          part.field(), new RegisteredSchema(schemas, part.schemaId(), request.getMessageName()));
    }
    if (!types.containsKey("key")) {
      EncodeRequest keys =
          EncodeRequest.newBuilder().setTopic(wanted.get(0).getTopic()).setIsKey(true).build();
      parts.add(new Part(keys, 0, false));
    }
    this.ahead = InputThread.start(source.apply(types), types.keySet());
  }

  @Override
  public @Nullable Item next() throws IOException {
    if (ready.isEmpty() && failure == null) {
      List<InputThread.Read> reads =
          ahead.take().stream()
              .map(read -> new InputThread.Read(withKey.apply(read.item()), read.documents()))
              .toList();
      for (Part part : parts) {
        reads = encoded(reads, part);
      }
      reads.forEach(read -> ready.add(read.item()));
    }
    if (ready.isEmpty() && failure != null) {
      throw failure;
    }
    return ready.poll();
  }

  /** The records up to the first that fails. */
  private List<InputThread.Read> encoded(List<InputThread.Read> reads, Part part) {
    EncodeRequest.Builder request = part.request().toBuilder();
    List<Integer> positions = new ArrayList<>();
    for (int at = 0; at < reads.size(); at++) {
      ByteString json = part.jsonOf(reads.get(at));
      if (json != null) {
        Documents.add(request, json, part.originOf(reads.get(at)), part.isVersionNamed());
        positions.add(at);
      }
    }
    if (positions.isEmpty()) {
      return reads;
    }
    EncodeResponse answer;
    try {
      answer = schemas.encode(request.build());
    } catch (AlmadiaException e) {
      String position = e.metadata().getOrDefault("record", "");
      int at = positions.get(position.matches("[0-9]{1,9}") ? Integer.parseInt(position) : 0);
      return endAt(at, reads, part, failureOf(reads.get(at).item(), part, e));
    }
    if (part.schemaId() != 0 && answer.getSchemaId() != part.schemaId()) {
      String line = "line " + reads.get(0).item().number();
      return endAt(
          0,
          reads,
          part,
          new RefusedLineException(
              line + " cannot be encoded: the schema has changed since the start",
              "",
              ExitCode.PRECONDITION,
              0));
    }
    List<InputThread.Read> encoded = new ArrayList<>(reads);
    for (int i = 0; i < positions.size(); i++) {
      encoded.set(positions.get(i), part.with(reads.get(positions.get(i)), answer.getData(i)));
    }
    return encoded;
  }

  private List<InputThread.Read> endAt(
      int at, List<InputThread.Read> reads, Part part, IOException why) {
    failure = why;
    return encoded(reads.subList(0, at), part);
  }

  private static IOException failureOf(Item item, Part part, AlmadiaException e) {
    String line = "line " + item.number();
    if (!e.reason().equals("SCHEMA_MISMATCH")) {
      return new RefusedLineException(
          line + " cannot be encoded: " + Errors.why(e), e.reason(), Errors.exitCode(e), 0);
    }
    return new RefusedLineException(
        "SCHEMA_MISMATCH: "
            + line
            + (part.request().getIsKey() ? ", key" : "")
            + ", "
            + Errors.why(e),
        e.reason(),
        ExitCode.FAILED,
        item.isOpen() ? item.number() : 0);
  }

  @Override
  public boolean hasBuffered() {
    return !ready.isEmpty();
  }

  @Override
  public List<String> remarks() {
    return ahead.remarks();
  }

  @Override
  public void close() {
    ahead.close();
  }
}
