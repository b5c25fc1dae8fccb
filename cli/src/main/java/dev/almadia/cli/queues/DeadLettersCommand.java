// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.client.Admin;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.v1.ListDeadLettersRequest;
import dev.almadia.v1.ListDeadLettersResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code queues dead-letters}. */
@Command(
    name = "dead-letters",
    description = "List a queue group's dead letters that were not redriven, with their reasons.",
    footer = {
      "  almadia queues dead-letters mail",
      "  almadia queues dead-letters mail --limit 5000 -o jsonl",
      ""
    })
final class DeadLettersCommand extends AdminCommand {
  @Parameters(paramLabel = "GROUP", description = "Name of the queue group")
  private String group;

  @Mixin private Paging paging;

  @Override
  protected int run(Admin admin) {
    var all = ListDeadLettersResponse.newBuilder().setNextPageToken(paging.token);
    do {
      ListDeadLettersResponse page =
          admin
              .queues()
              .deadLetters(
                  ListDeadLettersRequest.newBuilder()
                      .setGroup(group)
                      .setPageSize(paging.nextSize(all.getDeadLettersCount()))
                      .setPageToken(all.getNextPageToken())
                      .build());
      all.clearNextPageToken().mergeFrom(page);
    } while (!all.getNextPageToken().isEmpty() && paging.nextSize(all.getDeadLettersCount()) > 0);
    ListDeadLettersResponse list = all.build();
    output().list(list, list.getDeadLettersList(), QueueTables.letters(list));
    Paging.sayIfMore(console, list.getNextPageToken());
    String name = ShellWords.quote(group);
    if (list.getDeadLettersCount() > 0) {
      console.hint(
          "deliver some or all again with: almadia queues redrive " + name + " [LETTER...]");
    } else if (list.getDeadLetterTopic().isEmpty()
        && !admin.queues().get(group).getConfig().getFollowsSubscriptions()) {
      console.say(
          "the group discards dead records; keep them with: almadia queues alter "
              + name
              + " --dead-letter TOPIC");
    }
    return ExitCode.OK;
  }
}
