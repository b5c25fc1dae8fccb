// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server.gate;

import com.google.protobuf.Descriptors;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.protobuf.ProtoServiceDescriptorSupplier;
import io.grpc.reflection.v1.ServerReflectionProto;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The RPCs in the proto files, whether a broker serves them or not. */
public final class Protos {
  private static final Path ROOT = Path.of("../proto/src/main/proto");

  private Protos() {}

  /** The public API and reflection. */
  public static List<Descriptors.MethodDescriptor> publicRpcs() {
    return Stream.concat(
            rpcsIn("almadia/v1").stream(), rpcsOf(ServerReflectionProto.getDescriptor()))
        .toList();
  }

  public static List<Descriptors.MethodDescriptor> internalRpcs() {
    return rpcsIn("almadia/internal/v1");
  }

  public static Stream<Descriptors.MethodDescriptor> rpcsOf(Descriptors.FileDescriptor file) {
    return file.getServices().stream().flatMap(service -> service.getMethods().stream());
  }

  private static List<Descriptors.MethodDescriptor> rpcsIn(String folder) {
    List<Descriptors.MethodDescriptor> rpcs = new ArrayList<>();
    try (Stream<Path> files = Files.list(ROOT.resolve(folder))) {
      for (Path file : files.sorted().toList()) {
        Matcher service = Pattern.compile("(?m)^service (\\w+)").matcher(Files.readString(file));
        while (service.find()) {
          Class<?> stubs =
              Class.forName("dev." + folder.replace('/', '.') + "." + service.group(1) + "Grpc");
          var generated =
              (io.grpc.ServiceDescriptor) stubs.getMethod("getServiceDescriptor").invoke(null);
          rpcs.addAll(
              ((ProtoServiceDescriptorSupplier) generated.getSchemaDescriptor())
                  .getServiceDescriptor()
                  .getMethods());
        }
      }
    } catch (IOException | ReflectiveOperationException e) {
      throw new AssertionError(e);
    }
    return rpcs;
  }

  /** Fills a message from protobuf's text format. */
  public static <B extends Message.Builder> B parse(B builder, String text) {
    try {
      TextFormat.merge(text, builder);
      return builder;
    } catch (TextFormat.ParseException e) {
      throw new AssertionError(text, e);
    }
  }
}
