// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.search.FilterOptions;
import dev.almadia.cli.search.SearchProgress;
import dev.almadia.client.Admin;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.v1.Filter;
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
      "  almadia queues dead-letters mail --search timeout   # also in the reasons",
      ""
    })
final class DeadLettersCommand extends AdminCommand {
  @Parameters(paramLabel = "GROUP", description = "Name of the queue group")
  private String group;

  @Mixin private Paging paging;

  @Mixin private FilterOptions conditions;

  @Override
  protected int run(Admin admin) {
    ListDeadLettersResponse list;
    try (var progress = new SearchProgress(console, global.color, conditions.isSearch())) {
      list = readPages(admin, progress);
      progress.hide();
      output().list(list, list.getDeadLettersList(), QueueTables.letters(list));
      boolean _ = console.flush();
      progress.summarize();
    }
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

  private ListDeadLettersResponse readPages(Admin admin, SearchProgress progress) {
    var request = ListDeadLettersRequest.newBuilder().setGroup(group);
    Filter filter = conditions.toFilter();
    if (filter.getSerializedSize() > 0) {
      FilterOptions.requireFeature(admin);
      request.setFilter(filter);
    }
    var all = ListDeadLettersResponse.newBuilder().setNextPageToken(paging.token);
    do {
      request.setPageSize(paging.nextSize(all.getDeadLettersCount()));
      ListDeadLettersResponse page =
          admin.queues().deadLetters(request.setPageToken(all.getNextPageToken()).build());
      all.clearNextPageToken().mergeFrom(page);
      progress.add(page.getSearch());
      progress.found(page.getDeadLettersCount());
      progress.update();
    } while (!all.getNextPageToken().isEmpty() && paging.nextSize(all.getDeadLettersCount()) > 0);
    // The merged report would be that of the last page.
    return all.clearSearch().build();
  }
}
