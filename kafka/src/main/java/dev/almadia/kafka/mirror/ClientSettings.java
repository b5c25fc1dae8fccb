// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import com.google.common.base.Throwables;
import dev.almadia.codec.text.TextReader;
import dev.almadia.v1.Mirror;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.config.ConfigValue;
import org.jspecify.annotations.Nullable;

/**
 * Reads a file with the settings of a Kafka client. No message repeats a value, because it may be a
 * secret.
 */
public final class ClientSettings {
  public static final String SERVERS = "bootstrap.servers";

  private static final int FILE_BYTES_MAX = 1 << 20;

  private ClientSettings() {}

  /** The settings of a mirror's source. Throws a failure of the source if its file is unusable. */
  static Map<String, String> of(Mirror mirror, @Nullable Path directory) {
    if (mirror.getSource().isEmpty()) {
      return Map.of(SERVERS, mirror.getBootstrapServers());
    }
    if (directory == null) {
      throw SourceClient.refused(
          "the broker lacks the setting mirror-sources, the directory with "
              + mirror.getSource()
              + ".properties");
    }
    Path file = directory.resolve(mirror.getSource() + ".properties");
    try {
      Map<String, String> read = read(file);
      if (read.getOrDefault(SERVERS, "").isEmpty()) {
        throw SourceClient.refused(file + " lacks " + SERVERS);
      }
      return read;
    } catch (IOException e) {
      throw SourceClient.refused(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Reads Java properties in UTF-8, in UTF-16 with a byte order mark, or else in Latin-1 as Kafka
   * does.
   */
  public static Map<String, String> read(Path file) throws IOException {
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      throw new IOException(file + (Files.exists(file) ? " cannot be read" : " does not exist"));
    }
    if (Files.size(file) > FILE_BYTES_MAX) {
      throw new IOException(file + " is larger than 1 MiB");
    }
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(decode(Files.readAllBytes(file))));
    } catch (IllegalArgumentException e) {
      throw new IOException(file + " has a malformed escape; write each backslash twice", e);
    }
    Map<String, String> settings = new TreeMap<>();
    properties
        .stringPropertyNames()
        .forEach(name -> settings.put(name, properties.getProperty(name).strip()));
    for (ConfigValue value : AdminClientConfig.configDef().validate(settings)) {
      if (settings.containsKey(value.name()) && !value.errorMessages().isEmpty()) {
        throw new IOException(file + " has an invalid value for " + value.name());
      }
    }
    return settings;
  }

  /** The text of a file in one of the encodings that {@link #read} takes. */
  public static String decode(byte[] bytes) {
    try {
      return TextReader.all(bytes);
    } catch (IOException e) {
      // Latin-1 is the encoding that the format of Java properties specifies.
      return new String(bytes, StandardCharsets.ISO_8859_1);
    }
  }

  /** Why a client cannot be made from its settings. Kafka's own texts may quote a password. */
  static String problemOf(Throwable thrown) {
    for (Throwable cause : Throwables.getCausalChain(thrown)) {
      if (cause instanceof FileSystemException file) {
        return "they name " + file.getFile() + ", which cannot be read";
      }
    }
    return "check sasl.mechanism, sasl.jaas.config with its closing semicolon, and the type and password of each keystore and truststore";
  }
}
