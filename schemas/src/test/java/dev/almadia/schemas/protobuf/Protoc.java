// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Message;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The compiler that the module proto has fetched into Maven's repository. */
final class Protoc {
  private final Path folder;
  private final Path program;

  Protoc(Path folder) throws Exception {
    this.folder = folder;
    // The library and the compiler have one version, and lie beside each other.
    Path version =
        Path.of(Message.class.getProtectionDomain().getCodeSource().getLocation().toURI())
            .getParent();
    Path fetched = version.getParent().resolveSibling("protoc").resolve(version.getFileName());
    Path found = fetched.resolve("protoc-" + version.getFileName() + "-" + platform() + ".exe");
    program = Files.copy(found, folder.resolve("protoc.exe"));
    assertThat(program.toFile().setExecutable(true)).isTrue();
  }

  /** A repository that containers share may also have the compilers of other platforms. */
  private static String platform() {
    String system = System.getProperty("os.name").startsWith("Mac") ? "osx" : "linux";
    return system + (System.getProperty("os.arch").equals("aarch64") ? "-aarch_64" : "-x86_64");
  }

  /** Compiles files by name, and returns them and their imports, each after what it imports. */
  Map<String, FileDescriptorProto> compile(Map<String, String> texts) throws Exception {
    Path sources = Files.createTempDirectory(folder, "sources");
    Map<String, String> all = new HashMap<>(texts);
    for (String name : BuiltIns.names()) {
      if (Protos.class.getResource("/" + name) != null) {
        all.putIfAbsent(name, Protos.resource("/" + name));
      }
    }
    for (Map.Entry<String, String> file : all.entrySet()) {
      Files.createDirectories(sources.resolve(file.getKey()).getParent());
      Files.writeString(sources.resolve(file.getKey()), file.getValue());
    }
    List<String> command =
        new ArrayList<>(List.of(program.toString(), "--include_imports", "-oset"));
    command.addAll(texts.keySet());
    Process process =
        new ProcessBuilder(command).directory(sources.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor())
        .as(() ->
            output.lines().filter(line -> !line.contains("warning")).limit(9).toList().toString())
        .isZero();
    Map<String, FileDescriptorProto> files = new LinkedHashMap<>();
    for (FileDescriptorProto file :
        FileDescriptorSet.parseFrom(Files.readAllBytes(sources.resolve("set"))).getFileList()) {
      files.put(file.getName(), file);
    }
    return files;
  }
}
