// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server.gate;

import com.google.protobuf.Message;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.ErrorReason;
import io.grpc.Context;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
          Context context = Context.current();
          Async.whenDone(
              createAll(missing),
              done -> context.run(() -> delayed.start(() -> handler)),
              error -> context.run(() -> delayed.start(() -> refuse(call, handler, error))));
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
        .filter(name ->
            TopicNames.isValid(name)
                && !TopicNames.isInternal(name)
                && broker.image().topic(name) == null)
        .toList();
  }

  private CompletableFuture<?> createAll(List<String> names) {
    return Async.all(names.stream().map(name -> outcomeOf(name, creator.apply(name))).toList());
  }

  /**
   * Fails only if a retry may create the topic, because "not found" would make the client give up.
   * After a lasting failure, the call goes on and finds no topic.
   */
  private static CompletableFuture<Ok> outcomeOf(String name, CompletableFuture<?> creation) {
    return Async.decided(creation)
        .thenCompose(created ->
            created.isRefused() && Retryable.isForRepeatable(created.error())
                ? Async.refused(notCreatedYet(name, created.error()))
                : CompletableFuture.completedFuture(Ok.OK));
  }

  /** The call itself has done nothing, even if the creation's outcome is unknown. */
  private static BrokerError notCreatedYet(String name, BrokerError cause) {
    return BrokerError.of(
            ErrorReason.ERROR_REASON_NO_LEADER,
            "Topic '" + name + "' is not created yet, so retry: " + cause.message(),
            "topic",
            name,
            "partition",
            0)
        .retryAfter(Errors.RETRY_AFTER_MS);
  }

  /** Ends a call whose handler has started, but has got no request. */
  private static <Q> ServerCall.Listener<Q> refuse(
      ServerCall<Q, ?> call, ServerCall.Listener<Q> handler, BrokerError error) {
    StatusRuntimeException status = Statuses.toException(error);
    Answers.quietly(
        () -> call.close(status.getStatus(), Objects.requireNonNull(status.getTrailers())));
    handler.onCancel();
    return new ServerCall.Listener<>() {};
  }
}
