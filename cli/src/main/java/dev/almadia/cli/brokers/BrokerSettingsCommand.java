// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.brokers;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Table;
import dev.almadia.client.Admin;
import dev.almadia.v1.BrokerSetting;
import dev.almadia.v1.GetSettingsResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Prints the settings of a running broker. */
@Command(
    name = "settings",
    description = "Show the settings that a broker runs with, and where each comes from.",
    footer = {
      "  almadia brokers settings 2",
      "  almadia brokers settings 2 -o yaml  # with descriptions",
      ""
    })
final class BrokerSettingsCommand extends AdminCommand {
  @Parameters(
      arity = "0..1",
      paramLabel = "BROKER",
      description = "Broker id; without one, the broker that responds")
  private int brokerId;

  @Override
  protected int run(Admin admin) {
    GetSettingsResponse settings = admin.monitoring().settings(brokerId);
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
