// SPDX-License-Identifier: Apache-2.0
package dev.almadia.benchmarks;

import static java.util.stream.Collectors.joining;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.produce.RecordIterators;
import dev.almadia.broker.schema.core.LiveSubjects;
import dev.almadia.broker.schema.core.ParsedSchemas;
import dev.almadia.broker.schema.core.RecordChecker;
import dev.almadia.broker.schema.core.RecordEncoder;
import dev.almadia.broker.schema.core.Registrations;
import dev.almadia.broker.schema.core.Registry;
import dev.almadia.broker.schema.core.SubjectUse;
import dev.almadia.internal.v1.OpaqueRecordBatch;
import dev.almadia.v1.EncodeRequest;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.Schema;
import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.TopicConfig;
import java.util.Collections;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures what a checked topic adds for each record of a batch. A record is an order of about 1
 * KiB, with lines of three fields.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class SchemaCheckBenchmark {
  private static final String TOPIC = "orders";
  private static final int RECORDS = 100;
  private static final int RECORD_BYTES = 1_000;

  private static final String AVRO =
      """
      {"type": "record", "name": "Order", "fields": [
        {"name": "id", "type": "long"}, {"name": "customer", "type": "string"},
        {"name": "lines", "type": {"type": "array", "items": {"type": "record", "name": "Line", "fields": [
          {"name": "item", "type": "string"}, {"name": "count", "type": "int"},
          {"name": "price", "type": "double"}]}}}]}
      """;

  private static final String PROTOBUF =
      """
      syntax = "proto3";
      message Order { int64 id = 1; string customer = 2; repeated Line lines = 3; }
      message Line { string item = 1; int32 count = 2; double price = 3; }
      """;

  private static final String JSON =
      """
      {"type": "object", "required": ["id", "customer"], "additionalProperties": false, "properties": {
        "id": {"type": "integer"}, "customer": {"type": "string"},
        "lines": {"type": "array", "items": {"type": "object", "additionalProperties": false, "properties": {
          "item": {"type": "string"}, "count": {"type": "integer"}, "price": {"type": "number"}}}}}}
      """;

  @Param({"AVRO", "PROTOBUF", "JSON"})
  public String format = "";

  @Param({"ID", "CONTENT"})
  public String check = "";

  private final ParsedSchemas cache = new ParsedSchemas(ParsedSchemas.CACHE_BYTES);
  private final LiveSubjects liveSubjects = new LiveSubjects();
  private Registry registry = Registry.EMPTY;
  private TopicConfig config = TopicConfig.getDefaultInstance();
  private OpaqueRecordBatch batch = OpaqueRecordBatch.getDefaultInstance();

  @Setup
  public void make() {
    Schema schema =
        Schema.newBuilder()
            .setType(SchemaType.valueOf("SCHEMA_TYPE_" + format))
            .setText(format.equals("AVRO") ? AVRO : format.equals("JSON") ? JSON : PROTOBUF)
            .build();
    var request = RegisterSchemaRequest.newBuilder().setSubject(TOPIC + "-value").setSchema(schema);
    registry =
        registry.with(
            new Registrations(registry, cache, request.build())
                .register(0, SubjectUse.ORDINARY)
                .value()
                .records());
    config =
        TopicConfig.newBuilder()
            .setSchemaValue(SchemaCheck.valueOf("SCHEMA_CHECK_" + check))
            .build();
    RecordEncoder encoder =
        RecordEncoder.of(
                registry, cache, EncodeRequest.newBuilder().setTopic(TOPIC).build(), config)
            .value();
    ByteString value = ByteString.EMPTY;
    for (int lines = 1; value.size() < RECORD_BYTES; lines++) {
      value = encoder.encode(0, orderOf(lines)).value();
    }
    Record record = Record.newBuilder().setValue(value).build();
    RecordSet set =
        RecordSet.newBuilder().addAllRecords(Collections.nCopies(RECORDS, record)).build();
    batch = OpaqueRecordBatch.newBuilder().setRecords(set.toByteString()).build();
  }

  private static String orderOf(int lines) {
    return IntStream.rangeClosed(1, lines)
        .mapToObj(n ->
            "{\"item\":\"green tea in tins, blend " + n + "\",\"count\":" + n + ",\"price\":4.25}")
        .collect(
            joining(",", "{\"id\":1234567,\"customer\":\"ann@example.com\",\"lines\":[", "]}"));
  }

  @Benchmark
  @OperationsPerInvocation(RECORDS)
  public void record() {
    RecordChecker checker = new RecordChecker(registry, cache, liveSubjects, TOPIC, config);
    for (Iterator<Record> records = RecordIterators.of(batch); records.hasNext(); ) {
      RecordChecker.Finding finding = checker.check(records.next());
      if (finding != null) {
        throw new IllegalStateException(finding.mismatch().text());
      }
    }
  }
}
