// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.schemas.Numbers;
import dev.almadia.cli.schemas.SubjectConverter;
import dev.almadia.v1.EncodeRequest;
import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.TopicConfig;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** Options of {@code produce} that turn JSON into the form of a schema. */
final class EncodeOptions {
  @Option(
      names = "--encode",
      description =
          "Values are JSON: store them in the form of the topic's schema, with its id. A document may span lines, and all may be in one array")
  private boolean encodesValues;

  @Option(
      names = "--subject",
      paramLabel = "SUBJECT",
      converter = SubjectConverter.class,
      description = "With --encode: the subject (default: the topic's, usually TOPIC-value)")
  private String subject = "";

  @Option(
      names = "--schema-version",
      paramLabel = "N",
      converter = Numbers.Version.class,
      description =
          "With --encode: the subject's version (default: that of a decoded line, or the latest at the start)")
  private int version;

  @Option(
      names = "--message",
      paramLabel = "NAME",
      description =
          "With --encode: the Protobuf message (default: that of a decoded line, or the file's first)")
  private String message = "";

  @Option(names = "--encode-key", description = "Keys are JSON: as --encode, with TOPIC-key")
  private boolean encodesKeys;

  @Option(
      names = "--key-subject",
      paramLabel = "SUBJECT",
      converter = SubjectConverter.class,
      description = "With --encode-key: as --subject")
  private String keySubject = "";

  @Option(
      names = "--key-schema-version",
      paramLabel = "N",
      converter = Numbers.Version.class,
      description = "With --encode-key: as --schema-version")
  private int keyVersion;

  @Option(
      names = "--key-message",
      paramLabel = "NAME",
      description = "With --encode-key: as --message")
  private String keyMessage = "";

  boolean isUsed() {
    return encodesKeys || encodesValues;
  }

  boolean encodesValues() {
    return encodesValues;
  }

  /** Whether a later run gives each key the same bytes, and so the same partition. */
  boolean hasStableKeys() {
    return !encodesKeys || keyVersion >= 1;
  }

  /** Whether the brokers will check no part that the encoding has not. */
  boolean checksAllSchemas(TopicConfig topic) {
    return (encodesKeys || isOff(topic.getSchemaKey()))
        && (encodesValues || isOff(topic.getSchemaValue()));
  }

  private static boolean isOff(SchemaCheck check) {
    return check == SchemaCheck.SCHEMA_CHECK_UNSPECIFIED || check == SchemaCheck.SCHEMA_CHECK_OFF;
  }

  void check(boolean resumes) {
    if (resumes && !hasStableKeys()) {
      throw CliException.usage(
          "--resume with --encode-key needs --key-schema-version N, because a key's partition depends on its schema's id");
    }
    if (!encodesValues && (version != 0 || !(subject + message).isEmpty())) {
      throw CliException.usage("--subject, --schema-version and --message need --encode");
    }
    if (!encodesKeys && (keyVersion != 0 || !(keySubject + keyMessage).isEmpty())) {
      throw CliException.usage(
          "--key-subject, --key-schema-version and --key-message need --encode-key");
    }
  }

  /** The requests for keys and values, without documents; none if nothing is encoded. */
  List<EncodeRequest> requests(String topic) {
    List<EncodeRequest> requests = new ArrayList<>();
    if (encodesKeys) {
      requests.add(request(topic, keySubject, keyVersion, keyMessage).setIsKey(true).build());
    }
    if (encodesValues) {
      requests.add(request(topic, subject, version, message).build());
    }
    return requests;
  }

  private static EncodeRequest.Builder request(
      String topic, String subject, int version, String message) {
    return EncodeRequest.newBuilder()
        .setTopic(topic)
        .setSubject(subject)
        .setVersion(version)
        .setMessageName(message);
  }
}
