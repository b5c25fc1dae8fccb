// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server.gate;

import com.google.protobuf.Descriptors;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the access rules from the proto sources on the class path. Any thread.
 *
 * <p>The rules are comments, because an option would make every service import descriptor.proto.
 * Released programs that load the files with protobuf.js, or that list them for protoc, would then
 * fail.
 */
final class AccessRules {
  private static final String MARK = "// Access: ";
  private static final Pattern DECLARATION = Pattern.compile("(service|rpc) (\\w+)");

  /** One item per public RPC. The simulator starts thousands of brokers in one process. */
  private static final Map<Descriptors.MethodDescriptor, AccessRule> KNOWN =
      new ConcurrentHashMap<>();

  private AccessRules() {}

  /** The rule of a public RPC; throws IllegalStateException if it is missing or incomplete. */
  static AccessRule of(Descriptors.MethodDescriptor method) {
    return KNOWN.computeIfAbsent(method, same -> AccessRule.parse(method, linesOf(method)));
  }

  private static List<String> linesOf(Descriptors.MethodDescriptor method) {
    if (method.getFile().getPackage().equals("grpc.reflection.v1")) {
      return List.of("any principal");
    }
    List<String> lines = new ArrayList<>();
    String service = "";
    for (String line : sourceOf(method.getFile()).lines().map(String::strip).toList()) {
      if (line.startsWith(MARK)) {
        lines.add(line.substring(MARK.length()));
      } else if (!line.startsWith("//")) {
        Matcher declared = DECLARATION.matcher(line);
        String name = declared.lookingAt() ? declared.group(2) : "";
        if (line.startsWith("service ")) {
          service = name;
        } else if (name.equals(method.getName()) && service.equals(method.getService().getName())) {
          return Collections.unmodifiableList(lines);
        }
        lines.clear();
      }
    }
    return List.of();
  }

  private static String sourceOf(Descriptors.FileDescriptor file) {
    try (InputStream in = AccessRules.class.getResourceAsStream("/" + file.getName())) {
      if (in == null) {
        throw new IllegalStateException(
            file.getName() + " and its access rules are not on the class path");
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
