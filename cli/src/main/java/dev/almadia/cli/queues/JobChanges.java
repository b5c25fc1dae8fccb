// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.text.Table;
import dev.almadia.client.Admin;
import dev.almadia.v1.ChangeJobResponse;
import dev.almadia.v1.OpenJob;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code queues release} and {@code queues reject}. Each prints the job as it was before. */
final class JobChanges {
  private JobChanges() {}

  /** The arguments that name a job. Filled in by picocli. */
  static final class Named {
    @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the queue group")
    private String group;

    @Parameters(index = "1", paramLabel = "TOPIC", description = "One of the queue group's topics")
    private String topic;

    @Parameters(
        index = "2",
        paramLabel = "JOB",
        description = "PARTITION@OFFSET, as 'queues jobs' shows it")
    private String place;

    private void print(Output output, OpenJob before) {
      Table table = QueueTables.jobs();
      QueueTables.addJob(table, topic, before);
      output.one(ChangeJobResponse.newBuilder().setJob(before).build(), table);
    }
  }

  @Command(
      name = "release",
      description = {
        "Deliver one unfinished job now, by ending its lease or its delay.",
        "A worker that holds it is not stopped, so the job may then run twice at once."
      },
      footer = {"  almadia queues release mail jobs 0@47", ""})
  static final class Release extends AdminCommand {
    @Mixin private Named job;

    @Override
    protected int run(Admin admin) {
      Place place = Place.parse(job.place);
      job.print(
          output(),
          admin.queues().releaseJob(job.group, job.topic, place.partition(), place.offset()));
      console.say("released; above is its state before that");
      return ExitCode.OK;
    }
  }

  @Command(
      name = "reject",
      description =
          "Reject one unfinished job for good, even if a worker holds it. It goes to the dead-letter topic, if the group has one.",
      footer = {"  almadia queues reject mail jobs 0@47 --reason 'no such customer'", ""})
  static final class Reject extends AdminCommand {
    @Mixin private Named job;

    @Option(
        names = "--reason",
        paramLabel = "TEXT",
        description = "The dead letter's message (default: who rejected it, and its last error)")
    private String reason = "";

    @Option(names = "--yes", description = "Do not ask if the group has no dead-letter topic")
    private boolean yes;

    @Override
    protected int run(Admin admin) {
      Place place = Place.parse(job.place);
      if (!yes && admin.queues().get(job.group).getConfig().getDeadLetterTopic().isEmpty()) {
        Confirmation.ask(
            console,
            "The group has no dead-letter topic, so this discards the job.",
            place.toString(),
            "the group has no dead-letter topic, so this discards the job, and needs --yes");
      }
      job.print(
          output(),
          admin
              .queues()
              .rejectJob(job.group, job.topic, place.partition(), place.offset(), reason));
      console.say("rejected");
      return ExitCode.OK;
    }
  }
}
