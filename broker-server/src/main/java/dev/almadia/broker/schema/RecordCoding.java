// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.schema.core.CopyEncoder;
import dev.almadia.broker.schema.core.ParsedSchemas;
import dev.almadia.broker.schema.core.RecordDecoder;
import dev.almadia.broker.schema.core.RecordDecoder.Doubt;
import dev.almadia.broker.schema.core.RecordEncoder;
import dev.almadia.broker.schema.core.Registry;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.v1.DecodeRequest;
import dev.almadia.v1.DecodeResponse;
import dev.almadia.v1.DecodedData;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.EncodeRequest;
import dev.almadia.v1.EncodeResponse;
import dev.almadia.v1.Permission;
import dev.almadia.v1.SchemaServiceGrpc;
import dev.almadia.v1.TopicConfig;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.ToIntFunction;

/** Serves Encode and Decode. Any thread. */
final class RecordCoding {
  private static final int ITEMS_MAX = 10_000;

  /** A response ends here, unless it is empty. gRPC's clients take 4 MiB by default. */
  private static final int RESPONSE_BYTES = 3 << 20;

  /** The tag and length of an item in a response. */
  private static final int FRAME_BYTES = 8;

  /** A response also ends after this time. Failures and parsing cost time, but no bytes. */
  private static final long WORK_MS = 1_000;

  /** How long prefixes that look accidental cause no request, after one has brought nothing. */
  private static final long QUIET_MS = 1_000;

  private final BrokerContext broker;
  private final SchemaLog log;
  private final ParsedSchemas cache;
  private final SubjectRights rights;
  private final SchemaWork work;

  // Written when a catch-up has changed nothing, read by all calls.
  private volatile Deadline quietUntil;

  RecordCoding(
      BrokerContext broker,
      SchemaLog log,
      ParsedSchemas cache,
      SubjectRights rights,
      TopicTurns turns) {
    this.broker = broker;
    this.log = log;
    this.cache = cache;
    this.rights = rights;
    this.work = new SchemaWork(broker.readPool(), turns);
    this.quietUntil = broker.deadlineAfter(0);
  }

  /** A subject that the topic's settings name needs no right of its own. */
  CompletableFuture<EncodeResponse> encode(EncodeRequest request, CallContext call) {
    Decision<Ok> allowed =
        checkCount("json", request.getJsonCount())
            .then(ok -> RecordEncoder.checkNames(request))
            .then(ok ->
                request.getSubject().isEmpty()
                    ? Decision.ok()
                    : rights.check(
                        call,
                        SchemaServiceGrpc.getEncodeMethod(),
                        Permission.PERMISSION_TOPIC_DESCRIBE,
                        request.getSubject()));
    return Async.ifAccepted(allowed, ok -> configOf(request.getTopic(), call))
        .thenCompose(config ->
            registryWith(request.getSchemaId(), call)
                .thenCompose(registry ->
                    work.run(
                        request.getTopic(),
                        request,
                        call,
                        () ->
                            RecordEncoder.of(registry, cache, request, config)
                                .map(own -> new CopyEncoder(registry, cache, request, config, own))
                                .map(encoder -> encodeSome(encoder, request)))));
  }

  private CompletableFuture<Registry> registryWith(int id, CallContext call) {
    Registry known = log.known();
    return known != null && known.schema(id) != null
        ? CompletableFuture.completedFuture(known)
        : log.current(call.deadline());
  }

  private EncodeResponse encodeSome(CopyEncoder encoder, EncodeRequest request) {
    return EncodeResponse.newBuilder()
        .addAllData(
            some(request.getJsonCount(), at -> encoder.encode(at).value(), ByteString::size))
        .setOriginsUsed(true)
        .setSchemaId(encoder.source().id())
        .setSubject(encoder.source().subject())
        .setVersion(encoder.source().version())
        .build();
  }

  CompletableFuture<DecodeResponse> decode(DecodeRequest request, CallContext call) {
    return Async.ifAccepted(
            checkCount("records", request.getRecordsCount()),
            ok -> configOf(request.getTopic(), call))
        .thenCompose(config ->
            decoderFor(request, config, call)
                .thenCompose(decoder ->
                    work.run(
                        request.getTopic(),
                        request,
                        call,
                        () -> Decision.accept(decodeSome(decoder, request, call)))));
  }

  /** It asks the registry's leader once at most, and only about records that give a reason. */
  private CompletableFuture<RecordDecoder> decoderFor(
      DecodeRequest request, TopicConfig config, CallContext call) {
    Registry known = log.known();
    RecordDecoder decoder =
        new RecordDecoder(
            Objects.requireNonNullElse(known, Registry.EMPTY), cache, request, config);
    return work.run(
            request.getTopic(),
            request,
            call,
            () -> Decision.accept(decoder.doubtAbout(request.getRecordsList())))
        .thenCompose(doubt -> {
          boolean isQuiet = doubt == Doubt.SLIGHT && known != null && !quietUntil.isExpired();
          if (doubt == Doubt.NONE || isQuiet) {
            return CompletableFuture.completedFuture(decoder);
          }
          return log.current(call.deadline())
              .thenApply(current -> {
                if (doubt == Doubt.SLIGHT && current.equals(known)) {
                  quietUntil = broker.deadlineAfter(QUIET_MS);
                }
                return new RecordDecoder(current, cache, request, config);
              });
        });
  }

  private DecodeResponse decodeSome(
      RecordDecoder decoder, DecodeRequest request, CallContext call) {
    return DecodeResponse.newBuilder()
        .addAllRecords(
            some(
                request.getRecordsCount(),
                at -> fitted(decoder.decode(request.getRecords(at)), call.clientBytesMax()),
                DecodedRecord::getSerializedSize))
        .build();
  }

  /** A result that the client cannot receive would fail the call, at each try. */
  private static DecodedRecord fitted(DecodedRecord record, int clientBytesMax) {
    int bytes = record.getSerializedSize() + FRAME_BYTES;
    if (clientBytesMax == 0 || bytes <= clientBytesMax) {
      return record;
    }
    DecodedRecord.Builder failed = record.toBuilder();
    String error =
        "the record's JSON has " + bytes + " bytes, and the client takes " + clientBytesMax;
    if (record.hasKey()) {
      failed.setKey(withError(record.getKey(), error));
    }
    return (record.hasValue() ? failed.setValue(withError(record.getValue(), error)) : failed)
        .build();
  }

  private static DecodedData withError(DecodedData data, String error) {
    return data.toBuilder().clearJson().setError(error).build();
  }

  /** The first results, within the bytes and the time of a response; at least one. */
  private <T> List<T> some(int count, IntFunction<T> make, ToIntFunction<T> bytesOf) {
    Deadline until = broker.deadlineAfter(WORK_MS);
    List<T> results = new ArrayList<>();
    long bytes = 0;
    while (results.size() < count
        && (results.isEmpty() || (bytes < RESPONSE_BYTES && !until.isExpired()))) {
      T next = make.apply(results.size());
      bytes += bytesOf.applyAsInt(next) + FRAME_BYTES;
      if (results.isEmpty() || bytes <= RESPONSE_BYTES) {
        results.add(next);
      }
    }
    return results;
  }

  /** A topic that does not exist has the default settings. */
  private CompletableFuture<TopicConfig> configOf(String name, CallContext call) {
    return broker
        .imageWith(image -> name.isEmpty() || image.topic(name) != null, call.deadline())
        .thenApply(image -> {
          TopicImage topic = image.topic(name);
          return topic == null ? TopicConfig.getDefaultInstance() : topic.config();
        });
  }

  private static Decision<Ok> checkCount(String field, int count) {
    return count <= ITEMS_MAX
        ? Decision.ok()
        : Decision.refuse(
            Errors.invalid(
                field, count + " items", "must be at most " + ITEMS_MAX + "; make several calls"));
  }
}
