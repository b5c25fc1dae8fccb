// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.schemas.Numbers;
import dev.almadia.cli.schemas.SchemaHints;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ReadRecord;
import dev.almadia.v1.DecodeRequest;
import dev.almadia.v1.EncodeRequest;
import dev.almadia.v1.EncodeResponse;
import dev.almadia.v1.GetLatestRequest;
import java.util.Base64;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Prints the newest record of a key. */
@Command(
    name = "get",
    description = {
      "Read the newest record of a key in a compacted topic.",
      "Exit code 3 if the key has no value."
    },
    footer = {
      "  almadia get prices apple",
      "  almadia get prices apple -f '%%v\\n'  # only the value",
      "  almadia get prices --base64 AAAAKg==",
      "  almadia get customers '{\"id\": 7}' --encode-key --decode",
      ""
    })
public final class GetCommand extends ClientCommand implements GlobalOptions.PrintsRecords {
  @Parameters(index = "0", paramLabel = "TOPIC", description = "Name of the topic")
  private String topic;

  @Parameters(index = "1", paramLabel = "KEY", description = "The key, as text; it may be empty")
  private String key;

  @Option(names = "--base64", description = "KEY is in base64, for a key that is not text")
  private boolean isBase64;

  @Option(
      names = "--encode-key",
      description = "KEY is JSON, and is stored in the form of the topic's key schema")
  private boolean encodesKey;

  @Option(
      names = "--key-schema-version",
      paramLabel = "N",
      converter = Numbers.Version.class,
      description = "With --encode-key: the version that the key was written with (default latest)")
  private int keyVersion;

  @Option(
      names = "--key-message",
      paramLabel = "NAME",
      description = "With --encode-key: the key's Protobuf message (default: the file's first)")
  private String keyMessage = "";

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "Look only in this partition (default: in all)")
  private @Nullable Integer partition;

  @Option(
      names = "--hashed-only",
      description =
          "Look only in the partition of the key's murmur2 hash; this misses keys that were placed otherwise")
  private boolean isHashedOnly;

  @Mixin private RecordPrinter printer;

  @Override
  public Integer call() {
    printer.check(false);
    if (encodesKey ? isBase64 : keyVersion != 0) {
      throw CliException.usage(
          encodesKey
              ? "--base64 and --encode-key exclude each other"
              : "--key-schema-version needs --encode-key");
    }
    if (!encodesKey && !keyMessage.isEmpty()) {
      throw CliException.usage("--key-message needs --encode-key");
    }
    GetLatestRequest.Builder request =
        GetLatestRequest.newBuilder()
            .setTopic(topic)
            .setKey(keyBytes())
            .setHashedOnly(isHashedOnly);
    if (partition != null) {
      if (isHashedOnly) {
        throw CliException.usage("--partition and --hashed-only exclude each other");
      }
      request.setPartition(partition);
    }
    try (AlmadiaClient client = global.connect()) {
      EncodeResponse encoded = encodesKey ? encodeKey(client) : null;
      if (encoded != null) {
        request.setKey(encoded.getData(0));
      }
      ReadRecord found =
          client
              .reader()
              .latest(request.build(), this::warnOfLoss)
              .orElseThrow(() -> notFound(client, encoded));
      RecordOutput output = printer.open(console, global, new DecodingOnly(client), false);
      output.write(topic, found);
      boolean _ = output.flush();
      return ExitCode.OK;
    }
  }

  /** One record is no backup, so its output does without the number of partitions. */
  private record DecodingOnly(AlmadiaClient client) implements TopicLookup {
    @Override
    public Decoder decoder(DecodeRequest choices, Console console) {
      return (topic, records) ->
          client
              .schemas()
              .decode(choices.toBuilder().setTopic(topic).addAllRecords(records).build());
    }

    @Override
    public int partitionsOf(String topic) {
      return 0;
    }
  }

  private void warnOfLoss(long records) {
    console
        .err()
        .println(
            "almadia: the topic has lost "
                + Units.records(records)
                + " to damage, so this answer may be outdated");
  }

  private EncodeResponse encodeKey(AlmadiaClient client) {
    EncodeRequest.Builder json =
        EncodeRequest.newBuilder().setTopic(topic).setIsKey(true).setVersion(keyVersion);
    return client.schemas().encode(json.setMessageName(keyMessage).addJson(key).build());
  }

  private CliException notFound(AlmadiaClient client, @Nullable EncodeResponse encoded) {
    SchemaHints hints = new SchemaHints(client, console);
    Optional<String> advice =
        encoded != null
            ? hints.forEncodedKey(encoded)
            : isBase64 ? Optional.empty() : hints.forPlainKey(topic);
    return new CliException(
        ExitCode.NOT_FOUND,
        ("key '" + Errors.oneLine(key) + "' has no value in topic '" + topic + "'")
            + advice.map(text -> "; " + text).orElse(""));
  }

  private ByteString keyBytes() {
    try {
      return isBase64
          ? ByteString.copyFrom(Base64.getDecoder().decode(key))
          : ByteString.copyFromUtf8(key);
    } catch (IllegalArgumentException e) {
      throw CliException.usage(
          "'" + Errors.oneLine(key) + "' is not base64; leave out --base64 for a key that is text");
    }
  }
}
