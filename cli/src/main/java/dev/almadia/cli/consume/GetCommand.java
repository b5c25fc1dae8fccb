// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ReadRecord;
import dev.almadia.v1.GetLatestRequest;
import java.util.Base64;
import java.util.function.BiConsumer;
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
      ""
    })
public final class GetCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "TOPIC", description = "Name of the topic")
  private String topic;

  @Parameters(index = "1", paramLabel = "KEY", description = "The key, as text; it may be empty")
  private String key;

  @Option(names = "--base64", description = "KEY is in base64, for a key that is not text")
  private boolean isBase64;

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "Look in this partition (default: the one that the key's hash selects)")
  private @Nullable Integer partition;

  @Mixin private RecordPrinter printer;

  @Override
  public Integer call() {
    BiConsumer<String, ReadRecord> print = printer.to(console, global);
    GetLatestRequest.Builder request =
        GetLatestRequest.newBuilder().setTopic(topic).setKey(keyBytes());
    if (partition != null) {
      request.setPartition(partition);
    }
    try (AlmadiaClient client = global.connect()) {
      ReadRecord found =
          client
              .reader()
              .latest(request.build())
              .orElseThrow(
                  () ->
                      new CliException(
                          ExitCode.NOT_FOUND,
                          "key '"
                              + Errors.oneLine(key)
                              + "' has no value in topic '"
                              + topic
                              + "'"));
      print.accept(topic, found);
      boolean unused = console.flush();
      return ExitCode.OK;
    }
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
