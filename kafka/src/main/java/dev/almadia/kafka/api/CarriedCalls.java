// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.api;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.Failure;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.MirrorServiceGrpc;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.SchemaServiceGrpc;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TransactionServiceGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/**
 * Carries a gRPC call in tagged fields of DescribeCluster, so that a mirror needs one address and
 * one login for its source. A broker that does not know the tags ignores them. Any thread.
 */
public final class CarriedCalls {
  public static final ApiKeys API = ApiKeys.DESCRIBE_CLUSTER;

  /** They only read, and their answers are small or come in pages. */
  static final List<MethodDescriptor<?, ?>> METHODS =
      List.of(
          AccessServiceGrpc.getListAclsMethod(),
          AccessServiceGrpc.getListApiKeysMethod(),
          AccessServiceGrpc.getListBindingsMethod(),
          AccessServiceGrpc.getListQuotasMethod(),
          GroupServiceGrpc.getGetGroupMethod(),
          MirrorServiceGrpc.getListMirrorsMethod(),
          QueueServiceGrpc.getGetQueueGroupMethod(),
          QueueServiceGrpc.getListQueueGroupsMethod(),
          SchemaServiceGrpc.getExportSchemasMethod(),
          TopicServiceGrpc.getGetTopicMethod(),
          TopicServiceGrpc.getListPartitionsMethod(),
          TopicServiceGrpc.getListTopicsMethod(),
          TransactionServiceGrpc.getListProducerNotesMethod(),
          TransactionServiceGrpc.getListTransactionsMethod());

  /** Kafka numbers its own tags from 0. Other releases use these, so they must never change. */
  static final int METHOD_TAG = 0x616c00;

  static final int MESSAGE_TAG = METHOD_TAG + 1;
  private static final int FAILURE_TAG = METHOD_TAG + 2;

  /** A request has only names, and is parsed on the event loop. */
  static final int REQUEST_BYTES_MAX = 256 << 10;

  private CarriedCalls() {}

  public static <Q> DescribeClusterRequestData requestOf(MethodDescriptor<Q, ?> method, Q request) {
    var carrier = new DescribeClusterRequestData();
    byte[] name = method.getFullMethodName().getBytes(StandardCharsets.UTF_8);
    carrier.unknownTaggedFields().add(new RawTaggedField(METHOD_TAG, name));
    return with(carrier, MESSAGE_TAG, request);
  }

  /** Empty if the broker has not run the call. Throws if the answer is malformed. */
  public static <R> Optional<Decision<R>> answerOf(
      MethodDescriptor<?, R> method, DescribeClusterResponseData carrier) {
    return field(carrier, MESSAGE_TAG)
        .map(bytes -> Decision.accept(method.parseResponse(new ByteArrayInputStream(bytes))))
        .or(() -> field(carrier, FAILURE_TAG).map(bytes -> Decision.refuse(errorOf(bytes))));
  }

  private static BrokerError errorOf(byte[] bytes) {
    try {
      Failure.Builder failure = Failure.newBuilder().mergeFrom(bytes);
      return Failures.errorOf(failure.setMessage(Failures.oneLine(failure.getMessage())).build());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException(e);
    }
  }

  /** A handler that answers carried calls, and passes all other requests on. */
  public static ApiHandler<DescribeClusterRequestData, DescribeClusterResponseData> before(
      ApiHandler<DescribeClusterRequestData, DescribeClusterResponseData> ordinary) {
    return (context, request) ->
        field(request, METHOD_TAG)
            .map(name -> serve(context, new String(name, StandardCharsets.UTF_8), request))
            .orElseGet(() -> ordinary.handle(context, request));
  }

  private static CompletableFuture<DescribeClusterResponseData> serve(
      RequestContext context, String name, Message request) {
    byte[] bytes = field(request, MESSAGE_TAG).orElse(new byte[0]);
    var response = new DescribeClusterResponseData();
    return METHODS.stream()
        .filter(method -> method.getFullMethodName().equals(name))
        .findAny()
        .<CompletableFuture<?>>map(method -> invoke(context, method, bytes))
        .orElseGet(() -> Async.refused(Errors.invalid("method", name, "call it on the gRPC port")))
        .thenApply(answer -> with(response, MESSAGE_TAG, answer))
        .exceptionallyCompose(thrown -> {
          BrokerError error = Statuses.errorOf(thrown);
          return error == null
              ? CompletableFuture.failedFuture(thrown)
              : CompletableFuture.completedFuture(with(response, FAILURE_TAG, Failures.of(error)));
        });
  }

  private static <Q> CompletableFuture<?> invoke(
      RequestContext context, MethodDescriptor<Q, ?> method, byte[] bytes) {
    if (bytes.length > REQUEST_BYTES_MAX) {
      return Async.refused(Errors.messageTooLarge(bytes.length, REQUEST_BYTES_MAX));
    }
    try {
      return context.invoke(method, method.parseRequest(new ByteArrayInputStream(bytes)));
    } catch (StatusRuntimeException malformed) {
      return Async.refused(
          Errors.invalid("request", bytes.length + " bytes", "must be the method's request"));
    }
  }

  private static <M extends Message> M with(M carrier, int tag, Object message) {
    carrier
        .unknownTaggedFields()
        .add(new RawTaggedField(tag, ((MessageLite) message).toByteArray()));
    return carrier;
  }

  private static Optional<byte[]> field(Message carrier, int tag) {
    return carrier.unknownTaggedFields().stream()
        .filter(field -> field.tag() == tag)
        .map(RawTaggedField::data)
        .findFirst();
  }
}
