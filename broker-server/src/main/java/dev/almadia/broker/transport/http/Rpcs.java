// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.protobuf.Descriptors;
import dev.almadia.broker.config.HttpAccess;
import dev.almadia.codec.text.Suggestions;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoServiceDescriptorSupplier;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The methods of the public API by name. Every route reaches the services through it. Immutable.
 */
final class Rpcs {
  private final Map<String, Rpc> methods = new LinkedHashMap<>();
  private final OriginPolicy origins;

  Rpcs(List<ServerServiceDefinition> services, OriginPolicy origins) {
    this.origins = origins;
    for (ServerServiceDefinition service : services) {
      var schema =
          (ProtoServiceDescriptorSupplier)
              Objects.requireNonNull(service.getServiceDescriptor().getSchemaDescriptor());
      for (Descriptors.MethodDescriptor method : schema.getServiceDescriptor().getMethods()) {
        String name = method.getService().getFullName() + "/" + method.getName();
        ServerMethodDefinition<?, ?> definition = service.getMethod(name);
        if (definition != null) {
          methods.put(name, new Rpc(definition, method));
        }
      }
    }
  }

  Collection<Rpc> all() {
    return methods.values();
  }

  @Nullable Rpc find(String fullName) {
    return methods.get(fullName);
  }

  /** Returns a method that may be called, or throws. */
  Rpc get(String fullName) {
    Rpc rpc = methods.get(fullName);
    if (rpc == null) {
      throw HttpFailure.unknownPath(
          "/" + fullName,
          Suggestions.near(fullName, methods.keySet())
              .map(near -> "did you mean /" + near + "?")
              .orElse("/console/api.json lists the methods"));
    }
    if (rpc.schema().isClientStreaming()) {
      throw HttpFailure.unsupported(
          fullName,
          fullName
              + " streams in both directions and needs the gRPC port; over HTTP use Produce, Fetch, Subscribe and CommitOffsets");
    }
    origins.admit(rpc);
    return rpc;
  }

  /** A method for the registry's routes, which obey schema-registry instead of http-api. */
  Rpc forRegistry(MethodDescriptor<?, ?> method) {
    return Objects.requireNonNull(methods.get(method.getFullMethodName()));
  }

  boolean mayChangeRegistry() {
    return origins.registryMode() == HttpAccess.Mode.ON;
  }
}
