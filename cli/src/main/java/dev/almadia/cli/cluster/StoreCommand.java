// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.cluster;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Table;
import dev.almadia.client.Admin;
import dev.almadia.v1.DiscardOtherHistoriesRequest;
import dev.almadia.v1.DiscardOtherHistoriesResponse;
import dev.almadia.v1.MarkObjectStoreRequest;
import dev.almadia.v1.MarkObjectStoreResponse;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code store} commands. */
@Command(
    name = "store",
    description =
        "Resolve problems with object storage: an emptied bucket, or a diverged timeline.",
    footer = {"  almadia store mark", "  almadia store discard-other-histories", ""},
    commandListHeading = "%nCommands:%n",
    subcommands = {StoreCommand.Mark.class, StoreCommand.Discard.class})
@SuppressWarnings("unused") // Read by picocli.
public final class StoreCommand {
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Command(
      name = "mark",
      description = {
        "Write the cluster-id object again, so that the brokers accept a bucket that has lost it.",
        "The brokers then upload what they still have. Do not use it if the storage is only unmounted."
      },
      footer = {"  almadia store mark", ""})
  static final class Mark extends AdminCommand {
    private static final Duration TIMEOUT_DEFAULT = Duration.ofMinutes(1);

    @Option(names = "--yes", description = "Do not ask for confirmation")
    private boolean yes;

    @Override
    protected int run(Admin admin) {
      Duration timeout = global.timeoutOr(TIMEOUT_DEFAULT);
      MarkObjectStoreResponse response =
          admin.markObjectStore(
              MarkObjectStoreRequest.newBuilder().setValidateOnly(!yes).build(), timeout);
      if (!yes && !response.getWasMarked()) {
        Confirmation.ask(
            console,
            "New records will go to the object storage that the brokers see now. Records that are only in another bucket or directory cannot be read.",
            "mark",
            "marking the object store needs --yes");
        response = admin.markObjectStore(MarkObjectStoreRequest.getDefaultInstance(), timeout);
      }
      output()
          .one(
              response,
              new Table("STORE").row(response.getWasMarked() ? "was marked already" : "marked"));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "discard-other-histories",
      description = {
        "Delete the objects of diverged timelines, which another copy of this cluster's data directories has written.",
        "Exit code 7 if some stay, because a restored topic still reads them."
      },
      footer = {"  almadia store discard-other-histories", ""})
  static final class Discard extends AdminCommand {
    private static final Duration TIMEOUT_DEFAULT = Duration.ofMinutes(10);

    @Option(names = "--yes", description = "Do not ask for confirmation")
    private boolean yes;

    @Override
    protected int run(Admin admin) {
      if (!yes) {
        Confirmation.ask(
            console,
            "This deletes the records that only a diverged timeline has. If that copy of the cluster still runs, it loses its uploaded records.",
            "discard",
            "discarding diverged timelines needs --yes");
      }
      DiscardOtherHistoriesResponse response =
          admin.discardOtherHistories(
              DiscardOtherHistoriesRequest.newBuilder()
                  .setClusterId(admin.cluster().getClusterId())
                  .build(),
              global.timeoutOr(TIMEOUT_DEFAULT));
      output()
          .one(
              response,
              new Table("DISCARDED", "KEPT").row(response.getDiscarded(), response.getKept()));
      if (response.getKept() == 0) {
        return ExitCode.OK;
      }
      console.say(
          "a restored topic still reads some objects; run this again when 'almadia topics describe' shows nothing left to copy");
      return ExitCode.PARTLY_DONE;
    }
  }
}
