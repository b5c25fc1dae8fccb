// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.base.Throwables;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import com.google.common.util.concurrent.Uninterruptibles;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.slf4j.bridge.SLF4JBridgeHandler;

/**
 * Runs the clusters of one test JVM, whose side of the conversation is the test kit's {@code
 * BrokerProcess}. Each request has a thread of its own.
 *
 * <p>A request is a line on standard input, and its reply is a line on standard output. Their words
 * are URL-encoded. The log goes to standard error.
 *
 * <pre>
 * NUMBER CLUSTER open BROKERS [KEY VALUE]...
 * NUMBER CLUSTER kill|start|isolate BROKER
 * NUMBER CLUSTER heal|recover|check|close
 *
 * almadia-reply NUMBER ok [WORD]...
 * almadia-reply NUMBER refused|failed MESSAGE
 * </pre>
 *
 * <p>The process ends when standard input closes, however the tests have ended. It then deletes the
 * directory that its argument names.
 */
public final class ClusterHost {
  /** Ctrl-C also reaches the tests, whose shutdown hooks still need their brokers. */
  private static final Duration SIGNAL_GRACE = Duration.ofSeconds(10);

  /** A broker that hangs must not keep the process alive. */
  private static final Duration CLOSE_MAX = Duration.ofSeconds(20);

  private final Path directory;
  private final Map<String, HostedCluster> clusters = new ConcurrentHashMap<>();
  private final CountDownLatch inputClosed = new CountDownLatch(1);

  private ClusterHost(Path directory) {
    this.directory = directory;
  }

  public static void main(String[] arguments) throws IOException {
    System.setProperty("log4j2.configurationFile", "classpath:almadia-testkit-log4j2.xml");
    SLF4JBridgeHandler.removeHandlersForRootLogger();
    SLF4JBridgeHandler.install();
    ClusterHost host = new ClusterHost(Path.of(arguments[0]));
    Runtime.getRuntime().addShutdownHook(new Thread(host::end, "almadia-end"));
    try (BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
      input.lines().forEach(line -> startDaemon("almadia-request", () -> host.answer(line)));
    } finally {
      host.inputClosed.countDown();
      System.exit(0);
    }
  }

  private static Thread startDaemon(String name, Runnable task) {
    return Thread.ofPlatform().name(name).daemon().start(task);
  }

  private void answer(String request) {
    List<String> words =
        Splitter.on(' ')
            .splitToStream(request)
            .map(word -> URLDecoder.decode(word, UTF_8))
            .toList();
    String number = words.get(0);
    try {
      reply(number, "ok", run(words.get(1), words.get(2), words.subList(3, words.size())));
    } catch (IllegalArgumentException e) {
      reply(number, "refused", List.of(String.valueOf(e.getMessage())));
    } catch (IllegalStateException e) {
      reply(number, "failed", List.of(String.valueOf(e.getMessage())));
    } catch (IOException | RuntimeException | Error e) {
      reply(number, "failed", List.of(Throwables.getStackTraceAsString(e)));
    }
  }

  private static void reply(String number, String outcome, List<String> words) {
    StringBuilder line = new StringBuilder("almadia-reply " + number + " " + outcome);
    words.forEach(word -> line.append(' ').append(URLEncoder.encode(word, UTF_8)));
    System.out.println(line);
  }

  private List<String> run(String name, String verb, List<String> words) throws IOException {
    if (verb.equals("open")) {
      return open(name, words);
    }
    HostedCluster cluster = clusters.get(name);
    if (cluster == null) {
      throw new IllegalStateException("the cluster is closed");
    }
    switch (verb) {
      case "kill" -> cluster.kill(Integer.parseInt(words.get(0)));
      case "start" -> cluster.start(Integer.parseInt(words.get(0)));
      case "isolate" -> cluster.isolate(Integer.parseInt(words.get(0)));
      case "heal" -> cluster.heal();
      case "recover" -> cluster.recover();
      case "check" -> cluster.throwIfFailed();
      case "close" -> {
        clusters.remove(name);
        cluster.close();
        cluster.throwIfFailed();
      }
      default -> throw new IllegalArgumentException("unknown request: " + verb);
    }
    return List.of();
  }

  private List<String> open(String name, List<String> words) throws IOException {
    Map<String, String> settings = new HashMap<>();
    for (int at = 1; at < words.size(); at += 2) {
      settings.put(words.get(at), words.get(at + 1));
    }
    HostedCluster cluster =
        new HostedCluster(
            directory.resolve("cluster-" + name), Integer.parseInt(words.get(0)), settings);
    clusters.put(name, cluster);
    try {
      return cluster.open();
    } catch (IOException | RuntimeException | Error e) {
      clusters.remove(name);
      cluster.close();
      throw e;
    }
  }

  private void end() {
    boolean _ = Uninterruptibles.awaitUninterruptibly(inputClosed, SIGNAL_GRACE);
    Uninterruptibles.joinUninterruptibly(startDaemon("almadia-close", this::closeAll), CLOSE_MAX);
    try {
      MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void closeAll() {
    try {
      for (HostedCluster cluster : clusters.values()) {
        cluster.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
