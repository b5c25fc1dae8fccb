// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.demo;

import dev.almadia.broker.loopback.LoopbackNetwork;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ConsoleCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.JsonRecords;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.codec.text.TextReader;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Demonstrates failover without data loss, with three brokers in this process. */
@Command(
    name = "demo",
    description = {
      "Start three brokers in this process and produce a file of events. Halfway"
          + " through, kill a broker that leads partitions. Then check that nothing is lost.",
      "The cluster and its web console then stay up until Ctrl-C, with records flowing. Type or"
          + " pipe 'kill N' and 'start N' to stop and start broker N, 'isolate N' to cut it off"
          + " from the others, and 'heal' to end all cuts. Exit code 0 only if all"
          + " checks passed."
    },
    footer = {
      "  almadia demo",
      "  almadia demo --once           # ends by itself; for scripts",
      "  almadia demo --secure         # with TLS, an API key and roles",
      "  almadia demo --dir /tmp/demo  # keeps its data there",
      ""
    })
@SuppressWarnings("unused") // Filled in by picocli.
public final class DemoCommand extends ConsoleCommand {
  private static final int EVENTS_MAX = 1_000_000;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "New or empty directory for the data (default: a temporary one, deleted)")
  private @Nullable Path directory;

  @Option(names = "--once", description = "Exit after the demonstration")
  private boolean once;

  @Option(names = "--secure", description = "With TLS, an API key and roles; shows who is refused")
  private boolean secure;

  @Option(names = "--events", paramLabel = "N", description = "Events to produce (default 5000)")
  private int events = 5_000;

  @Option(names = "--color", paramLabel = "WHEN", description = "auto, always or never")
  private GlobalOptions.Color color = GlobalOptions.Color.auto;

  /** Whether all was shown, and the person is to end it. */
  private volatile boolean isWaiting;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (events < 10 || events > EVENTS_MAX) {
      throw CliException.usage("--events must be from 10 to " + EVENTS_MAX);
    }
    List<Record> lines = load();
    Path wanted = directory;
    boolean isTemporary = wanted == null;
    Path data = wanted == null ? Files.createTempDirectory("almadia-demo-") : prepare(wanted);
    logTo(data);
    DemoCluster cluster = new DemoCluster(data);
    LoopbackNetwork network = new LoopbackNetwork();
    if (!once) {
      cluster.useKafkaPortsIfFree();
      cluster.linkThrough(network);
    }
    // Ctrl-C must not leave half a directory or a port behind.
    Thread cleaner =
        new Thread(
            () -> {
              if (isWaiting) {
                console.sayLast(
                    "stopping the brokers" + (isTemporary ? " and deleting their data" : ""));
              }
              // A broker that is cut off would wait in vain to hand over its leaderships.
              network.heal();
              cluster.stop();
              network.close();
              if (isTemporary) {
                delete(data);
              }
            },
            "almadia-demo-end");
    Runtime.getRuntime().addShutdownHook(cleaner);
    if (secure) {
      cluster.secure();
    }
    DemoRun run = new DemoRun(console, console.mayDecorate(color), cluster, data);
    boolean isVerified = run.show(lines);
    if (!isVerified) {
      return ExitCode.FAILED;
    }
    if (!once) {
      isWaiting = true;
      run.stay(lines, network);
    }
    return ExitCode.OK;
  }

  private static Path prepare(Path wanted) throws IOException {
    Files.createDirectories(wanted);
    try (Stream<Path> files = Files.list(wanted)) {
      if (files.findAny().isPresent()) {
        throw new CliException(
            ExitCode.PRECONDITION,
            "directory '" + wanted + "' is not empty; name a new one or leave --dir out");
      }
    }
    return wanted.toAbsolutePath();
  }

  /** The brokers' logs go to a file: three of them at once are no reading matter. */
  private static void logTo(Path data) {
    System.setProperty("almadia.demo.log", data.resolve("demo.log").toString());
    System.setProperty("log4j2.configurationFile", "classpath:almadia-demo-log4j2.xml");
  }

  private List<Record> load() throws IOException {
    List<Record> shipped = new ArrayList<>();
    try (InputStream in = DemoCommand.class.getResourceAsStream("orders.jsonl")) {
      if (in == null) {
        throw new CliException(ExitCode.FAILED, "the file of events is not in this build");
      }
      RecordInput records = new JsonRecords(new TextReader(in));
      for (RecordInput.Item item = records.next(); item != null; item = records.next()) {
        shipped.add(item.record());
      }
    } catch (BadInputException e) {
      throw new CliException(ExitCode.FAILED, "the file of events is damaged: " + e.getMessage());
    }
    List<Record> wanted = new ArrayList<>();
    for (int i = 0; i < events; i++) {
      wanted.add(shipped.get(i % shipped.size()));
    }
    return wanted;
  }

  private static void delete(Path directory) {
    try (Stream<Path> files = Files.walk(directory)) {
      files.sorted(Comparator.reverseOrder()).forEach(path -> path.toFile().delete());
    } catch (IOException e) {
      // A temporary directory that stays behind is no reason to fail.
      return;
    }
  }
}
