// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.MethodOptions.IdempotencyLevel;
import dev.almadia.broker.transport.grpc.QuotaGate;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.junit.jupiter.api.Test;

class CarriedCallsTest {
  /** There is no context, so the refusal must come before any call. */
  private static String refusalOf(DescribeClusterRequestData request) {
    var response = CarriedCalls.before(null).handle(null, request).join();
    return CarriedCalls.answerOf(TopicServiceGrpc.getGetTopicMethod(), response)
        .orElseThrow()
        .error()
        .message();
  }

  @Test
  void onlyMethodsWithoutSideEffectsAreCarried() {
    for (MethodDescriptor<?, ?> method : CarriedCalls.METHODS) {
      var declared =
          ((ProtoMethodDescriptorSupplier) method.getSchemaDescriptor()).getMethodDescriptor();
      assertThat(declared.getOptions().getIdempotencyLevel())
          .as(declared.getName())
          .isEqualTo(IdempotencyLevel.NO_SIDE_EFFECTS);
      assertThat(method.getType()).isEqualTo(MethodDescriptor.MethodType.UNARY);
    }
    assertThat(
            refusalOf(
                CarriedCalls.requestOf(
                    TopicServiceGrpc.getDeleteTopicMethod(),
                    DeleteTopicRequest.getDefaultInstance())))
        .contains("gRPC port");
  }

  @Test
  void aLargeOrMalformedRequestIsRefused() {
    var request =
        CarriedCalls.requestOf(
            TopicServiceGrpc.getGetTopicMethod(),
            GetTopicRequest.newBuilder()
                .setTopic("t".repeat(CarriedCalls.REQUEST_BYTES_MAX))
                .build());
    assertThat(refusalOf(request)).contains(String.valueOf(CarriedCalls.REQUEST_BYTES_MAX));

    request
        .unknownTaggedFields()
        .set(1, new RawTaggedField(CarriedCalls.MESSAGE_TAG, new byte[] {-1}));
    assertThat(refusalOf(request)).contains("must be the method's request");
  }

  @Test
  void noCarriedCallReturnsRecordsPastTheReadQuota() {
    assertThat(CarriedCalls.METHODS).noneMatch(QuotaGate::isRead);
  }
}
