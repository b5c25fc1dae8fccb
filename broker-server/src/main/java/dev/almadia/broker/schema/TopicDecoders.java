// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.search.Search;
import dev.almadia.broker.partition.read.SearchDecoders;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.schema.core.ParsedSchemas;
import dev.almadia.broker.schema.core.RecordDecoder;
import dev.almadia.broker.schema.core.Registry;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.v1.DecodeRequest;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Header;
import dev.almadia.v1.Permission;
import dev.almadia.v1.Record;
import java.util.concurrent.CompletableFuture;

/** Makes the decoders of searches. Any thread; nothing blocks. */
record TopicDecoders(BrokerContext broker, SchemaLog log, ParsedSchemas cache)
    implements SearchDecoders {
  /** The header in which a dead letter names its original's topic. */
  private static final String ORIGIN = "__dlq.errors.topic";

  @Override
  public CompletableFuture<Search.Decoder> open(TopicImage topic, Filter filter, CallContext call) {
    DecodeRequest request = RecordDecoder.requestOf(topic.name(), filter);
    CompletableFuture<Registry> registry =
        RecordDecoder.usesSchemas(request)
            ? log.current(call.deadline())
            : CompletableFuture.completedFuture(Registry.EMPTY);
    return registry.thenApply(
        current -> new Decoder(current, request, broker.image().newest(topic), call));
  }

  /** A dead letter of a plain topic names no schema, so it is decoded as one of that topic. */
  private final class Decoder implements Search.Decoder {
    private final Registry registry;
    private final DecodeRequest request;
    private final CallContext call;
    private final RecordDecoder own;
    private String lastOrigin = "";
    private RecordDecoder last;

    Decoder(Registry registry, DecodeRequest request, TopicImage topic, CallContext call) {
      this.registry = registry;
      this.request = request;
      this.call = call;
      this.own = new RecordDecoder(registry, cache, request, topic.config());
      this.last = own;
    }

    @Override
    public DecodedRecord decode(Record record, boolean includesDefaults) {
      String origin = "";
      for (Header header : record.getHeadersList()) {
        origin = header.getKey().equals(ORIGIN) ? header.getValue().toStringUtf8() : origin;
      }
      if (!origin.equals(lastOrigin)) {
        lastOrigin = origin;
        last = decoderOf(origin);
      }
      return last.decode(record, includesDefaults);
    }

    private RecordDecoder decoderOf(String origin) {
      TopicImage topic = broker.image().topic(origin);
      return topic != null
              && broker.access().allows(call.caller(), Permission.PERMISSION_TOPIC_DESCRIBE, origin)
          ? new RecordDecoder(
              registry, cache, request.toBuilder().setTopic(origin).build(), topic.config())
          : own;
    }
  }
}
