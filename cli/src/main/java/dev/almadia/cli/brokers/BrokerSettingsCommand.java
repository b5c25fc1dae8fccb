// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.brokers;

import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Table;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.BrokerSetting;
import dev.almadia.v1.GetSettingsResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Prints the settings of a running broker. */
@Command(
    name = "settings",
    description = "Show the settings that a broker runs with, and where each comes from.",
    footerHeading = "Examples:%n",
    footer = {
      "  almadia brokers settings 2",
      "  almadia brokers settings 2 -o yaml  # with descriptions",
      ""
    })
@SuppressWarnings("NullAway.Init") // Filled in by picocli.
final class BrokerSettingsCommand extends ClientCommand {

  @Parameters(
      arity = "0..1",
      paramLabel = "BROKER",
      description = "Broker id; without one, the broker that answers")
  private int brokerId;

  @Override
  public Integer call() {
    try (AlmadiaClient client = global.connect()) {
      GetSettingsResponse settings = client.admin().monitoring().settings(brokerId);
      Table table = new Table("SETTING", "VALUE", "SOURCE", "DEFAULT");
      for (BrokerSetting one : settings.getSettingsList()) {
        table.row(
            one.getName(),
            BrokersCommand.orDash(one.getValue()),
            one.getSource(),
            BrokersCommand.orDash(one.getDefaultValue()));
      }
      output().list(settings, settings.getSettingsList(), table.withOptional("DEFAULT"));
      return ExitCode.OK;
    }
  }
}
