// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.v1.CheckCompatibilityRequest;
import dev.almadia.v1.CheckCompatibilityResponse;
import dev.almadia.v1.DecodeRequest;
import dev.almadia.v1.DecodedData;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.DeleteSchemaRequest;
import dev.almadia.v1.DeleteSchemaResponse;
import dev.almadia.v1.DocumentOrigin;
import dev.almadia.v1.EncodeRequest;
import dev.almadia.v1.EncodeResponse;
import dev.almadia.v1.GetSchemaRequest;
import dev.almadia.v1.GetSchemaResponse;
import dev.almadia.v1.GetSubjectConfigRequest;
import dev.almadia.v1.GetSubjectConfigResponse;
import dev.almadia.v1.ImportSchemasRequest;
import dev.almadia.v1.ImportSchemasResponse;
import dev.almadia.v1.ListSchemasRequest;
import dev.almadia.v1.ListSchemasResponse;
import dev.almadia.v1.LookupSchemaRequest;
import dev.almadia.v1.PreviewSchemaDeleteRequest;
import dev.almadia.v1.Record;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.RegisterSchemaResponse;
import dev.almadia.v1.SchemaServiceGrpc;
import dev.almadia.v1.SchemaVersion;
import dev.almadia.v1.UpdateSubjectConfigRequest;
import dev.almadia.v1.UpdateSubjectConfigResponse;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;

/**
 * Calls the schema registry; see {@link AlmadiaClient#schemas}. Thread-safe. Each request blocks
 * for at most the client's timeout, and throws {@link AlmadiaException} on failure.
 */
public final class SchemaClient {
  /** A broker waits 5 s for the registry's leader, and may then have schemas to parse. */
  private static final Duration ATTEMPT = Duration.ofSeconds(15);

  private static final int PART_ITEMS_MAX = 10_000;

  /** A quarter of what a broker takes, so that most answers are whole. */
  private static final int PART_BYTES_MAX = 1 << 20;

  private static final int FRAME_BYTES = 5;

  private final UnaryCalls calls;
  private final Duration timeout;

  SchemaClient(UnaryCalls calls, Duration timeout) {
    this.calls = calls;
    this.timeout = timeout;
  }

  /**
   * Turns JSON documents into values for a topic, with the latest version of its subject. See
   * {@link #encode(EncodeRequest)}.
   */
  public List<ByteString> encode(String topic, List<String> documents) {
    return encode(EncodeRequest.newBuilder().setTopic(topic).addAllJson(documents).build())
        .getDataList();
  }

  /**
   * Turns any number of JSON documents into keys or values, all with the same version, unless they
   * have origins.
   *
   * @return data for every document
   * @throws AlmadiaException SCHEMA_MISMATCH if a document does not match; the metadata {@code
   *     record} is its position in the request
   */
  public EncodeResponse encode(EncodeRequest request) {
    EncodeRequest.Builder part = request.toBuilder();
    EncodeResponse.Builder whole = EncodeResponse.newBuilder();
    int count = request.getJsonCount();
    List<DocumentOrigin> origins = request.getOrigins().getItemsList();
    do {
      int from = whole.getDataCount();
      int to =
          endOfPart(
              from,
              count,
              i ->
                  request.getJsonBytes(i).size()
                      + (i < origins.size() ? origins.get(i).getSerializedSize() : 0));
      part.clearJson().addAllJson(request.getJsonList().subList(from, to));
      List<DocumentOrigin> own =
          origins.subList(Math.min(from, origins.size()), Math.min(to, origins.size()));
      if (request.hasOrigins()) {
        part.getOriginsBuilder().clearItems().addAllItems(own);
      }
      EncodeResponse answer;
      try {
        answer = read(SchemaServiceGrpc.getEncodeMethod(), part.build());
      } catch (AlmadiaException e) {
        throw from == 0 ? e : e.withRecordMovedBy(from);
      }
      checkProgress("Encode", answer.getDataCount(), to - from);
      whole.mergeFrom(answer);
      // Naming the topic's subject here could need a right that the caller lacks.
      part.setVersion(answer.getVersion());
    } while (whole.getDataCount() < count);
    return whole.build();
  }

  /**
   * Turns decoded values into values for a topic. Each keeps its Protobuf message, and its schema
   * if the topic's subject has that.
   */
  public List<ByteString> encodeDecoded(String topic, List<DecodedData> values) {
    EncodeRequest.Builder request = EncodeRequest.newBuilder().setTopic(topic);
    for (DecodedData value : values) {
      request
          .addJson(value.getJson())
          .getOriginsBuilder()
          .addItemsBuilder()
          .setSchemaId(value.getSchemaId())
          .setMessageName(value.getMessageName());
    }
    return encode(request.build()).getDataList();
  }

  /**
   * Turns the keys and values of any number of records into JSON.
   *
   * @return one result for each record. A key or value that cannot be decoded has an error there,
   *     and one that names no schema is not set
   */
  public List<DecodedRecord> decode(String topic, List<Record> records) {
    return decode(topic, records, "");
  }

  /**
   * As {@link #decode(String, List)}, with the Protobuf message of records that can be either of
   * two.
   */
  public List<DecodedRecord> decode(String topic, List<Record> records, String messageName) {
    return decode(
        DecodeRequest.newBuilder()
            .setTopic(topic)
            .setMessageName(messageName)
            .addAllRecords(records)
            .build());
  }

  /** As {@link #decode(String, List)}, with all choices of the API, such as views. */
  public List<DecodedRecord> decode(DecodeRequest request) {
    List<Record> all = request.getRecordsList();
    List<DecodedRecord> decoded = new ArrayList<>();
    do {
      int from = decoded.size();
      int to = endOfPart(from, all.size(), i -> all.get(i).getSerializedSize());
      decoded.addAll(decodePart(request, all.subList(from, to)));
    } while (decoded.size() < all.size());
    return List.copyOf(decoded);
  }

  private List<DecodedRecord> decodePart(DecodeRequest whole, List<Record> part) {
    DecodeRequest request = whole.toBuilder().clearRecords().addAllRecords(part).build();
    try {
      List<DecodedRecord> decoded =
          read(SchemaServiceGrpc.getDecodeMethod(), request).getRecordsList();
      checkProgress("Decode", decoded.size(), part.size());
      return decoded;
    } catch (AlmadiaException e) {
      // A topic can hold a record that fits into no request.
      if (part.size() != 1 || !e.reason().equals("BATCH_TOO_LARGE")) {
        throw e;
      }
      DecodedData.Builder value = DecodedData.newBuilder().setError(String.valueOf(e.getMessage()));
      return List.of(DecodedRecord.newBuilder().setValue(value).build());
    }
  }

  /** The end of the items that go into one request. A large item goes alone. */
  private static int endOfPart(int from, int count, IntUnaryOperator bytesOf) {
    long bytes = 0;
    for (int end = from; end < count; end++) {
      bytes += bytesOf.applyAsInt(end) + FRAME_BYTES;
      if (end - from == PART_ITEMS_MAX || (end > from && bytes > PART_BYTES_MAX)) {
        return end;
      }
    }
    return count;
  }

  private static void checkProgress(String operation, int answered, int asked) {
    if (answered > asked || (answered == 0 && asked > 0)) {
      throw AlmadiaException.local(
          Status.Code.INTERNAL,
          "The server gave " + answered + " results for " + asked + " items",
          Outcome.NOT_APPLIED,
          operation,
          "");
    }
  }

  /** Adds a schema to a subject, or returns the version that has it already. */
  public RegisterSchemaResponse register(RegisterSchemaRequest request) {
    return request.getValidateOnly()
        ? read(SchemaServiceGrpc.getRegisterSchemaMethod(), request)
        : repeat(SchemaServiceGrpc.getRegisterSchemaMethod(), request, ATTEMPT);
  }

  /** Finds the version of a subject that has a schema. */
  public SchemaVersion lookup(LookupSchemaRequest request) {
    return read(SchemaServiceGrpc.getLookupSchemaMethod(), request).getVersion();
  }

  /** Compares a schema with versions of a subject. */
  public CheckCompatibilityResponse checkCompatibility(CheckCompatibilityRequest request) {
    return read(SchemaServiceGrpc.getCheckCompatibilityMethod(), request);
  }

  /** Returns a schema by its id, its GUID, or its subject and version. */
  public GetSchemaResponse get(GetSchemaRequest request) {
    return read(SchemaServiceGrpc.getGetSchemaMethod(), request);
  }

  /** Lists the selected versions, by subject and version. Reads all pages. */
  public List<SchemaVersion> list(ListSchemasRequest request) {
    return Pages.readAll(
        token ->
            read(
                SchemaServiceGrpc.getListSchemasMethod(),
                request.toBuilder().setPageToken(token).build()),
        ListSchemasResponse::getVersionsList,
        ListSchemasResponse::getNextPageToken);
  }

  /** Deletes a version or a subject. It is not repeated after a lost answer. */
  public DeleteSchemaResponse delete(DeleteSchemaRequest request) {
    return calls.write(SchemaServiceGrpc.getDeleteSchemaMethod(), request, timeout);
  }

  /** Returns what {@link #delete} would, and deletes nothing. */
  public DeleteSchemaResponse previewDelete(DeleteSchemaRequest request) {
    var preview = PreviewSchemaDeleteRequest.newBuilder().setRequest(request).build();
    return read(SchemaServiceGrpc.getPreviewSchemaDeleteMethod(), preview).getResponse();
  }

  /** Returns the settings of a subject, or the global ones if the name is empty. */
  public GetSubjectConfigResponse config(String subject) {
    return read(
        SchemaServiceGrpc.getGetSubjectConfigMethod(),
        GetSubjectConfigRequest.newBuilder().setSubject(subject).build());
  }

  /** Changes the settings of a subject, or the global ones. */
  public UpdateSubjectConfigResponse updateConfig(UpdateSubjectConfigRequest request) {
    return repeat(SchemaServiceGrpc.getUpdateSubjectConfigMethod(), request, ATTEMPT);
  }

  /** Copies a part of another registry with its ids. The response lists the conflicts. */
  public ImportSchemasResponse importSchemas(ImportSchemasRequest request) {
    MethodDescriptor<ImportSchemasRequest, ImportSchemasResponse> method =
        SchemaServiceGrpc.getImportSchemasMethod();
    // A part has many schemas to parse, so a second attempt would only add to the work.
    return request.getValidateOnly()
        ? calls.read(method, request, timeout, timeout)
        : repeat(method, request, timeout);
  }

  private <Q, R> R read(MethodDescriptor<Q, R> method, Q request) {
    return calls.read(method, request, timeout, ATTEMPT);
  }

  /** Makes a write that has no further effect when it is repeated. */
  private <Q, R> R repeat(MethodDescriptor<Q, R> method, Q request, Duration attempt) {
    return calls.writeOnce(method, request, timeout, attempt);
  }
}
