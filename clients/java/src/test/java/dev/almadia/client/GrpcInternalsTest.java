// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.codec.Codecs;
import dev.almadia.net.HostTargets;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * gRPC may change its internal classes in any release, and the application chooses that release. So
 * compat/run.py must exercise each class that is listed here.
 */
class GrpcInternalsTest {
  /** Of the classes that gRPC marks as internal, the HTTP/2 handler does not say so by its name. */
  private static final Pattern INTERNAL =
      Pattern.compile("io/grpc/(\\w+/)*(internal/|Internal|GrpcHttp2)[\\w$]+");

  @Test
  void theClientUsesOnlyTheseInternalClassesOfGrpc() throws Exception {
    Set<String> used = new TreeSet<>();
    for (Class<?> member : List.of(AlmadiaClient.class, Codecs.class, HostTargets.class)) {
      Path module = Path.of(member.getProtectionDomain().getCodeSource().getLocation().toURI());
      if (Files.isDirectory(module)) {
        collect(module, used);
      } else {
        try (FileSystem jar = FileSystems.newFileSystem(module)) {
          collect(jar.getPath("/"), used);
        }
      }
    }

    assertThat(used)
        .containsExactly(
            // The jar that has lost gRPC's balancer needs it.
            "io/grpc/internal/PickFirstLoadBalancerProvider",
            // Each connection uses these for its large frames.
            "io/grpc/netty/GrpcHttp2ConnectionHandler",
            "io/grpc/netty/InternalNettyChannelCredentials",
            "io/grpc/netty/InternalProtocolNegotiator",
            "io/grpc/netty/InternalProtocolNegotiator$ClientFactory",
            "io/grpc/netty/InternalProtocolNegotiator$ProtocolNegotiator");
  }

  private static void collect(Path classes, Set<String> used) throws IOException {
    try (Stream<Path> files = Files.walk(classes)) {
      for (Path file : files.filter(each -> each.toString().endsWith(".class")).toList()) {
        INTERNAL
            .matcher(Files.readString(file, ISO_8859_1))
            .results()
            .forEach(found -> used.add(found.group()));
      }
    }
  }
}
