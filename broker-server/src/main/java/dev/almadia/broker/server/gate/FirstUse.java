// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server.gate;

import com.google.protobuf.Message;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import io.grpc.Context;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Creates the topics that a writer, a reader or a new queue group names before the call goes on. It
 * never does while security is on, where that takes a role. Any thread.
 */
public final class FirstUse implements ServerInterceptor {
  /** The fields with the topics, by method. Fetch is left out: tools poll it for deleted topics. */
  private static final Map<String, List<String>> FIELDS =
      Map.of(
          "Produce",
          List.of("topic"),
          "ProduceStream",
          List.of("open.topic"),
          "OpenProducer",
          List.of("topic"),
          "GetRecordRules",
          List.of("topic"),
          "ProduceAtomic",
          List.of("parts.topic"),
          "ResolveOffsets",
          List.of("topic"),
          "Subscribe",
          List.of("topic"),
          "Consume",
          List.of("open.topics"),
          "CreateQueueGroup",
          List.of("topics", "config.dead_letter_topic"));

  private final BrokerContext broker;
  private final Function<String, CompletableFuture<?>> creator;

  public FirstUse(BrokerContext broker, Function<String, CompletableFuture<?>> creator) {
    this.broker = broker;
    this.creator = creator;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    ServerCall.Listener<Q> handler = next.startCall(call, headers);
    List<String> fields = FIELDS.get(call.getMethodDescriptor().getBareMethodName());
    if (fields == null
        || !broker.access().isOff()
        || !(call.getMethodDescriptor().getSchemaDescriptor()
            instanceof ProtoMethodDescriptorSupplier schema)) {
      return handler;
    }
    List<FieldPath> paths =
        fields.stream()
            .map(field -> FieldPath.of(schema.getMethodDescriptor().getInputType(), field))
            .toList();
    return new ForwardingServerCallListener<>() {
      private ServerCall.Listener<Q> target = handler;
      private boolean isFirst = true;

      @Override
      protected ServerCall.Listener<Q> delegate() {
        return target;
      }

      @Override
      public void onMessage(Q message) {
        List<String> missing = isFirst ? missing(paths, (Message) message) : List.of();
        isFirst = false;
        if (!missing.isEmpty()) {
          DelayedListener<Q> delayed = new DelayedListener<>(call);
          target = delayed;
          Runnable start = Context.current().wrap(() -> delayed.start(() -> handler));
          Async.whenDone(createAll(missing), (done, thrown) -> start.run());
        }
        target.onMessage(message);
      }
    };
  }

  private List<String> missing(List<FieldPath> paths, Message message) {
    return paths.stream()
        .flatMap(path -> path.valuesIn(message).stream())
        .map(String::valueOf)
        .distinct()
        .filter(
            name ->
                TopicNames.isValid(name)
                    && !TopicNames.isInternal(name)
                    && broker.image().topic(name) == null)
        .toList();
  }

  /** After a failure, the call finds no topic and says so. */
  private CompletableFuture<?> createAll(List<String> names) {
    return CompletableFuture.allOf(
        names.stream().map(creator).toArray(CompletableFuture<?>[]::new));
  }
}
