// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.chaos.cluster.ProcessCluster;
import dev.almadia.chaos.site.SiteException;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ConsoleCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.ExitHook;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Runs brokers whose faults come from standard input. */
@Command(
    name = "cluster",
    description = {
      "Start brokers for your own tests, and print their addresses as one line of JSON. Needs no root. Topics are created at their first use.",
      "Reads one command per line, and responds with one line of JSON when it is in effect. Removes everything when the input ends.",
      "`isolate 2` and `split 1 2,3` cut links between brokers. `delay 2 200ms` delays all that a broker sends. `lose-answers 2` lets writes take effect and drops their responses. `heal` ends these faults.",
      "`kill 2`, `start 2`, `pause 2` and `resume 2` act on a broker's process. `wait` responds when every partition has a leader."
    },
    footer = {
      "  almadia chaos cluster  # then type: isolate 2",
      "  almadia chaos cluster --brokers 5 --set auto-create-partitions=6",
      ""
    },
    optionListHeading = "%nOptions:%n")
final class ChaosClusterCommand extends ConsoleCommand {
  private static final int LINE_CHARS_MAX = 1_000;
  private static final int POLL_MILLIS = 250;
  private static final char BYTE_ORDER_MARK = '\uFEFF';

  @Mixin private ClusterOptions options = new ClusterOptions();

  /** Lines of the input; an empty value marks its end. */
  private final BlockingQueue<Optional<String>> lines = new ArrayBlockingQueue<>(1);

  @Override
  public Integer call() throws IOException, InterruptedException {
    options.check();
    ProcessCluster cluster = new ProcessCluster(line -> console.say("chaos: " + line));
    ExitHook hook = new ExitHook("almadia-cluster-end", cluster::close);
    try (hook;
        cluster) {
      options.form(cluster, console);
      print(addresses(cluster));
      serve(cluster);
    } catch (SiteException e) {
      throw new CliException(ExitCode.FAILED, "chaos cluster: " + e.getMessage());
    }
    return ExitCode.OK;
  }

  private static JsonObject addresses(ProcessCluster cluster) {
    JsonArray urls = new JsonArray();
    cluster.httpUrls().forEach(urls::add);
    JsonObject addresses = new JsonObject();
    addresses.addProperty("server", cluster.servers());
    addresses.addProperty("kafkaServer", cluster.kafkaServers());
    addresses.add("httpUrl", urls.get(0));
    addresses.add("httpUrls", urls);
    return addresses;
  }

  private void serve(ProcessCluster cluster) throws IOException, InterruptedException {
    Thread reader = new Thread(this::readLines, "almadia-input");
    reader.setDaemon(true);
    reader.start();
    while (console.hasReader()) {
      Optional<String> line = lines.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
      cluster.reportProblems();
      if (line != null) {
        if (line.isEmpty()) {
          return;
        }
        print(answer(line.get(), cluster));
      }
    }
  }

  private JsonObject answer(String line, ProcessCluster cluster) throws InterruptedException {
    JsonObject answer = new JsonObject();
    answer.addProperty("ok", true);
    answer.addProperty("command", line.strip());
    try {
      if (line.length() > LINE_CHARS_MAX) {
        throw CliException.usage("a line may have at most " + LINE_CHARS_MAX + " characters");
      }
      FaultLine.parse(line, options.brokers()).apply(cluster);
    } catch (CliException | SiteException | IOException e) {
      answer.addProperty("ok", false);
      answer.addProperty("error", e.getMessage());
    }
    return answer;
  }

  private void print(JsonObject line) {
    console.out().println(line);
    boolean _ = console.flush();
  }

  private void readLines() {
    Reader input = new InputStreamReader(console.in(), StandardCharsets.UTF_8);
    StringBuilder line = new StringBuilder();
    try {
      for (int next = input.read(); next >= 0; next = input.read()) {
        if (next == '\n') {
          submit(line);
        } else if (next != BYTE_ORDER_MARK && line.length() <= LINE_CHARS_MAX) {
          line.append((char) next);
        }
      }
      if (!line.isEmpty()) {
        submit(line);
      }
    } catch (IOException e) {
      console.say("almadia: standard input failed: " + Errors.why(e));
    } finally {
      Uninterruptibles.putUninterruptibly(lines, Optional.empty());
    }
  }

  private void submit(StringBuilder line) {
    Uninterruptibles.putUninterruptibly(lines, Optional.of(line.toString()));
    line.setLength(0);
  }
}
