// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import dev.almadia.broker.config.Version;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.SafeText;
import dev.almadia.v1.ErrorReason;
import io.grpc.HandlerRegistry;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.ServerMethodDefinition;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** Answers calls of methods that this server does not have, with a reason. Any thread. */
final class UnknownMethods extends HandlerRegistry {
  /** All unknown methods share one name, because each name would get its own metrics. */
  private static final MethodDescriptor<InputStream, InputStream> ANY =
      MethodDescriptor.<InputStream, InputStream>newBuilder()
          .setType(MethodDescriptor.MethodType.UNKNOWN)
          .setFullMethodName("unknown/unknown")
          .setRequestMarshaller(new Bytes())
          .setResponseMarshaller(new Bytes())
          .build();

  @Override
  public ServerMethodDefinition<?, ?> lookupMethod(String method, @Nullable String authority) {
    return ServerMethodDefinition.create(
        ANY,
        (call, headers) -> {
          throw new BrokerException(unknown(method));
        });
  }

  private static BrokerError unknown(String method) {
    String shown = SafeText.of(method);
    return BrokerError.of(
        ErrorReason.ERROR_REASON_FEATURE_NOT_ENABLED,
        "Almadia "
            + Version.current()
            + " has no method "
            + shown
            + "; its .proto files or reflection say what it has",
        "feature",
        shown);
  }

  private static final class Bytes implements Marshaller<InputStream> {
    @Override
    public InputStream stream(InputStream value) {
      return value;
    }

    @Override
    public InputStream parse(InputStream stream) {
      return stream;
    }
  }
}
