// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import com.google.gson.JsonObject;
import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Yaml;
import dev.almadia.client.Admin;
import dev.almadia.v1.Topic;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Prints topics as a file for {@code apply}. */
@Command(
    name = "export",
    description = "Print topics with their settings as a file for 'almadia apply'.",
    footer = {
      "  almadia topics export > topics.yaml",
      "  almadia topics export orders payments",
      "  almadia topics export --label team=shop",
      ""
    })
final class ExportCommand extends AdminCommand {
  @Parameters(paramLabel = "TOPIC", arity = "0..*", description = "Names of topics (default: all)")
  private List<String> names = new ArrayList<>();

  @Option(names = "--label", paramLabel = "KEY=VALUE", description = "Only topics with this label")
  private Map<String, String> labels = new LinkedHashMap<>();

  @Override
  protected int run(Admin admin) {
    Stream<Topic> topics =
        names.isEmpty()
            ? admin.listTopics("").stream()
            : names.stream().sorted().map(admin::getTopic);
    JsonObject document =
        TopicDocument.of(
            topics.filter(topic -> TopicDocument.hasAll(topic.getLabelsMap(), labels)).toList());
    output().tree(document, () -> Yaml.of(document));
    return ExitCode.OK;
  }
}
