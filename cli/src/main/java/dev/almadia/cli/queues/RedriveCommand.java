// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.v1.DeadLetterId;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.RedriveDeadLettersRequest;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code queues redrive}. */
@Command(
    name = "redrive",
    description = {
      "Deliver the records of a queue group's dead letters again.",
      "It reopens the originals, so other groups see no duplicates. The dead letters stay, and a consumer group remembers which are done.",
      "Exit code 7 if some are left: their originals are gone, or the queue had no room within --timeout."
    },
    footer = {
      "  almadia queues redrive mail --dry-run  # count them",
      "  almadia queues redrive mail",
      "  almadia queues redrive mail 0@12 0@15",
      "  almadia queues redrive mail --republish  # also those that retention removed",
      ""
    })
final class RedriveCommand extends ClientCommand {
  private static final String FEATURE = "redrive-options";

  @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the queue group")
  private String group;

  @Parameters(
      index = "1..*",
      paramLabel = "LETTER",
      description =
          "Only these: [TOPIC/]PARTITION@OFFSET, as 'queues dead-letters' shows it (default: all)")
  private List<String> named = new ArrayList<>();

  @Option(
      names = "--republish",
      description =
          "If an original is gone, produce the dead letter's copy; all readers of the topic get it")
  private boolean republishes;

  @Option(
      names = "--skip-gone",
      description = "Skip dead letters whose originals are gone and that are not republished")
  private boolean skipsGone;

  @Option(
      names = "--consumer-group",
      paramLabel = "NAME",
      description = "The consumer group that reads the dead letters (default GROUP.redrive)")
  private String consumerGroup = "";

  @Mixin private DryRunOption planned;

  private List<DeadLetterId> selected = List.of();
  private final Tally<BrokerRedrive.Result> tally = new Tally<>(BrokerRedrive.Result.class);

  @Override
  public Integer call() {
    selected = named.stream().map(RedriveCommand::idOf).distinct().toList();
    try (AlmadiaClient client = global.connect()) {
      QueueGroup found = client.admin().queues().get(group);
      QueueConfig config = found.getConfig();
      if (!config.getDeadLetterTopic().isEmpty() || !config.getFollowsSubscriptions()) {
        checkLetters(found);
      }
      checkOptions(client.admin());
      redrive(client.admin());
    }
    tally.print(output());
    if (planned.dryRun) {
      console.say("dry run: nothing was changed");
    }
    return planned.dryRun || tally.get(BrokerRedrive.Result.LEFT) == 0
        ? ExitCode.OK
        : ExitCode.PARTLY_DONE;
  }

  private static DeadLetterId idOf(String name) {
    int slash = name.indexOf('/');
    Place place = Place.parse(name.substring(slash + 1));
    return DeadLetterId.newBuilder()
        .setTopic(name.substring(0, Math.max(0, slash)))
        .setPartition(place.partition())
        .setOffset(place.offset())
        .build();
  }

  private void checkLetters(QueueGroup found) {
    if (selected.stream().anyMatch(id -> !id.getTopic().isEmpty())) {
      throw CliException.usage(
          "a dead letter of this group is PARTITION@OFFSET, as in the column LETTER of 'queues dead-letters'");
    }
    if (found.getConfig().getDeadLetterTopic().isEmpty()) {
      throw new CliException(
          ExitCode.PRECONDITION,
          "queue group '"
              + group
              + "' has no dead-letter topic; set one with: almadia queues alter "
              + ShellWords.quote(group)
              + " --dead-letter TOPIC");
    }
  }

  /** Until the upgrade is finished, a broker may ignore the options, and redrive in a dry run. */
  private void checkOptions(Admin admin) {
    if ((republishes || !consumerGroup.isEmpty() || planned.dryRun)
        && !admin.serverInfo().getFeaturesList().contains(FEATURE)) {
      throw new CliException(
          ExitCode.PRECONDITION,
          "--republish, --consumer-group and --dry-run need the feature '"
              + FEATURE
              + "'; finish the upgrade to 0.7.0, or use the CLI of the brokers' version");
    }
  }

  private void redrive(Admin admin) {
    RedriveDeadLettersRequest base =
        RedriveDeadLettersRequest.newBuilder()
            .setGroup(group)
            .setSkipGone(skipsGone)
            .setRepublish(republishes)
            .setConsumerGroup(consumerGroup)
            .setValidateOnly(planned.dryRun)
            .build();
    BrokerRedrive redrive = new BrokerRedrive(admin.queues()::redriveDeadLetters, base, tally);
    if (selected.isEmpty()) {
      redrive.all(global.timeoutOrDefault());
    } else {
      redrive.some(selected, job -> console.say("reopened the job " + Errors.oneLine(job)));
    }
    if (!redrive.advice().isEmpty()) {
      console.say("almadia: " + Errors.oneLine(redrive.advice()));
    }
  }
}
