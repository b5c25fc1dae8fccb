// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.rpc.ErrorDetailsProto;
import dev.almadia.v1.ErrorsProto;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.protobuf.ProtoFileDescriptorSupplier;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.grpc.reflection.v1.ServerReflectionProto;

/**
 * Serves gRPC reflection, including the types in the details of errors. Any thread.
 *
 * <p>gRPC describes only the services' files and their imports. The public protos do not import
 * google.rpc, because every user of protoc would then need those files. So the reflection service
 * declares a file of its own that imports them.
 */
public final class ReflectionService {
  private ReflectionService() {}

  /** Creates the service for one server. */
  public static ServerServiceDefinition create() {
    ServerServiceDefinition standard = ProtoReflectionServiceV1.newInstance().bindService();
    FileDescriptor file =
        fileImporting(
            ServerReflectionProto.getDescriptor(),
            ErrorDetailsProto.getDescriptor(),
            ErrorsProto.getDescriptor());
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(standard.getServiceDescriptor().getName())
            .setSchemaDescriptor((ProtoFileDescriptorSupplier) () -> file);
    standard.getServiceDescriptor().getMethods().forEach(descriptor::addMethod);
    ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(descriptor.build());
    standard.getMethods().forEach(service::addMethod);
    return service.build();
  }

  private static FileDescriptor fileImporting(FileDescriptor... imports) {
    FileDescriptorProto.Builder file =
        FileDescriptorProto.newBuilder().setName("almadia/reflection.proto");
    for (FileDescriptor imported : imports) {
      file.addDependency(imported.getName());
    }
    try {
      return FileDescriptor.buildFrom(file.build(), imports);
    } catch (DescriptorValidationException e) {
      throw new IllegalStateException("the imports for reflection conflict", e);
    }
  }
}
