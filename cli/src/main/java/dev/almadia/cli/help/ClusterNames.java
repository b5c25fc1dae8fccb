// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.help;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.HostAndPort;
import dev.almadia.v1.GroupSummary;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.Topic;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Asks a cluster for names to complete. A user is typing, so any failure only yields no names. */
final class ClusterNames {
  private static final Duration TIMEOUT_DEFAULT = Duration.ofSeconds(2);

  /** For loading classes on a busy machine, and for credentials from a pipe or an issuer. */
  private static final Duration SETUP_MAX = Duration.ofSeconds(8);

  private static final int PROBE_MS = 200;

  private final Console console;
  private final List<String> options;

  @Command
  private static final class Connection {
    @Mixin final GlobalOptions global;

    Connection(Console console) {
      global = new GlobalOptions(console);
    }
  }

  /** Takes the common options of the command line. */
  ClusterNames(Console console, List<String> options) {
    this.console = console;
    this.options = options;
  }

  List<String> topics(String filter) {
    return ask(admin -> admin.listTopics(filter).stream().map(Topic::getTopic));
  }

  List<String> groups(String filter) {
    return ask(admin -> admin.groups().list(filter).stream().map(GroupSummary::getGroup));
  }

  List<String> queueGroups() {
    return ask(admin -> admin.queues().list("", false).stream().map(QueueGroup::getGroup));
  }

  /** The client would try such a broker again until its timeout. */
  private static boolean refusesConnections(HostAndPort broker) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(broker.host(), broker.port()), PROBE_MS);
      return false;
    } catch (IOException e) {
      return e instanceof ConnectException;
    }
  }

  private List<String> ask(Function<Admin, Stream<String>> call) {
    Connection connection = new Connection(console);
    try {
      new CommandLine(connection).parseArgs(options.toArray(String[]::new));
      Duration timeout = connection.global.timeoutOr(TIMEOUT_DEFAULT);
      FutureTask<List<String>> names =
          new FutureTask<>(() -> {
            if (connection.global.addresses().stream().allMatch(ClusterNames::refusesConnections)) {
              return List.of();
            }
            try (AlmadiaClient client = connection.global.connect(timeout)) {
              return call.apply(client.admin()).toList();
            }
          });
      Thread thread = new Thread(names, "almadia-completion");
      thread.setDaemon(true);
      thread.start();
      return names.get(timeout.plus(SETUP_MAX).toSeconds(), TimeUnit.SECONDS);
    } catch (CommandLine.ParameterException | ExecutionException | TimeoutException e) {
      return List.of();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return List.of();
    }
  }
}
