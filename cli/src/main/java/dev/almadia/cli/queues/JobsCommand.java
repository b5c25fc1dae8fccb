// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Table;
import dev.almadia.client.Admin;
import dev.almadia.v1.JobState;
import dev.almadia.v1.ListJobsRequest;
import dev.almadia.v1.ListJobsResponse;
import dev.almadia.v1.OpenJob;
import dev.almadia.v1.TopicPartition;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code queues jobs}. Its page token is a topic, a slash, and the broker's token. */
@Command(
    name = "jobs",
    description = {
      "List a queue group's unfinished jobs, with their workers and last errors.",
      "Only jobs that the queue has reached are listed, not the rest of the backlog."
    },
    footer = {
      "  almadia queues jobs mail --failed",
      "  almadia queues jobs mail jobs --state leased -o json",
      ""
    })
final class JobsCommand extends AdminCommand {
  @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the queue group")
  private String group;

  @Parameters(index = "1", arity = "0..1", paramLabel = "TOPIC", description = "Only this topic")
  private @Nullable String topic;

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "Only this partition of TOPIC")
  private @Nullable Integer partition;

  @Option(
      names = "--state",
      paramLabel = "STATE",
      description = "Only jobs that are ready, leased, delayed, behind-key, in-transaction or dead")
  private @Nullable String state;

  @Option(names = "--failed", description = "Only jobs with a failed attempt")
  private boolean onlyFailed;

  @Mixin private Paging paging;

  private final JsonArray jobs = new JsonArray();
  private final JsonArray unavailable = new JsonArray();
  private final Table table = QueueTables.jobs();

  @Override
  protected int run(Admin admin) {
    ListJobsRequest.Builder request = request();
    TreeSet<String> topics = new TreeSet<>();
    if (topic != null) {
      topics.add(topic);
    } else {
      admin.queues().get(group).getQueuesList().forEach(queue -> topics.add(queue.getTopic()));
    }
    String next = paging.token.isEmpty() && !topics.isEmpty() ? topics.first() + "/" : paging.token;
    while (paging.nextSize(jobs.size()) > 0 && !next.isEmpty()) {
      int slash = next.indexOf('/');
      String name = next.substring(0, Math.max(0, slash));
      if (!topics.contains(name)) {
        throw CliException.usage("--page-token is not of this list; start again without it");
      }
      request.setTopic(name).setPageToken(next.substring(slash + 1));
      ListJobsResponse page =
          admin.queues().jobs(request.setPageSize(paging.nextSize(jobs.size())).build());
      add(name, page);
      String nextTopic = page.getNextPageToken().isEmpty() ? topics.higher(name) : name;
      next = nextTopic == null ? "" : nextTopic + "/" + page.getNextPageToken();
    }
    print(next);
    return ExitCode.OK;
  }

  private ListJobsRequest.Builder request() {
    var request = ListJobsRequest.newBuilder().setGroup(group).setOnlyFailed(onlyFailed);
    if (partition != null) {
      if (topic == null) {
        throw CliException.usage("--partition needs a TOPIC");
      }
      request.setPartition(partition);
    }
    if (state != null) {
      request.setState(
          Stream.of(JobState.values())
              .filter(one -> one != JobState.UNRECOGNIZED && one != JobState.JOB_STATE_UNSPECIFIED)
              .filter(one -> QueueTables.nameOf(one).equals(state))
              .findFirst()
              .orElseThrow(() ->
                  CliException.usage(
                      "--state takes ready, leased, delayed, behind-key, in-transaction or dead")));
    }
    return request;
  }

  private void add(String name, ListJobsResponse page) {
    for (OpenJob job : page.getJobsList()) {
      JsonObject json = new JsonObject();
      json.addProperty("topic", name);
      Json.of(job).getAsJsonObject().asMap().forEach(json::add);
      jobs.add(json);
      QueueTables.addJob(table, name, job);
    }
    for (int number : page.getUnavailablePartitionsList()) {
      unavailable.add(
          Json.of(TopicPartition.newBuilder().setTopic(name).setPartition(number).build()));
      console.say(
          "warning: the list lacks "
              + name
              + "/"
              + number
              + ", which did not answer; see: almadia cluster health");
    }
  }

  private void print(String nextToken) {
    if (global.format() == GlobalOptions.Format.jsonl) {
      jobs.forEach(job -> output().tree(job, table));
    } else {
      JsonObject whole = new JsonObject();
      whole.add("jobs", jobs);
      whole.addProperty("nextPageToken", nextToken);
      whole.add("unavailablePartitions", unavailable);
      output().tree(whole, table);
    }
    Paging.sayIfMore(console, nextToken);
  }
}
