// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The child process that runs the brokers, so that they share no library with the application. Its
 * main class, {@code ClusterHost}, describes the requests. Any thread.
 *
 * <p>Nothing here ends the process. It ends when its standard input closes, which the system does
 * after the last shutdown hook of this JVM.
 */
final class BrokerProcess {
  private static final String MAIN_CLASS = "dev.almadia.broker.testkit.ClusterHost";
  private static final String REPLY = "almadia-reply ";

  /** Longer than the process itself waits for brokers to become ready. */
  private static final Duration REPLY_MAX = Duration.ofMinutes(4);

  /** What bin/almadia gives {@code server --for-tests} on a small machine. */
  private static final List<String> OPTIONS =
      List.of(
          "--enable-native-access=ALL-UNNAMED",
          "-Dio.netty.leakDetection.level=disabled",
          "-Dio.netty.jfr.enabled=false",
          "-Xms512m",
          "-Xmn384m",
          "-XX:MaxRAMPercentage=40",
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1",
          "-XX:ReservedCodeCacheSize=240m",
          "-XX:MetaspaceSize=96m",
          "-XX:+ExitOnOutOfMemoryError");

  private static @Nullable BrokerProcess current;

  private final Process process;
  private final Path directory;
  private final PrintWriter requests;
  private final BrokerLog log = new BrokerLog();
  private final AtomicLong lastNumber = new AtomicLong();
  private final Map<String, CompletableFuture<List<String>>> waiting = new ConcurrentHashMap<>();

  /** The reply to all requests once the process has ended. The reader of replies sets it. */
  private volatile @Nullable List<String> lastReply;

  private BrokerProcess(Process process, Path directory) {
    this.process = process;
    this.directory = directory;
    requests = new PrintWriter(process.outputWriter(UTF_8), true);
  }

  /** Returns this JVM's process. It starts one at the first use, and after the last has died. */
  static synchronized BrokerProcess ofThisJvm() {
    if (current == null || !current.process.isAlive()) {
      current = start();
    }
    return current;
  }

  static BrokerProcess start() {
    try {
      Path java = BrokerJava.find(Runtime.version().feature(), System.getenv());
      Path directory = Files.createTempDirectory("almadia-test-").toAbsolutePath();
      BrokerProcess started = new BrokerProcess(launch(java, directory), directory);
      Thread logReader = startDaemon("almadia-broker-log", started::readLog);
      startDaemon("almadia-broker-replies", () -> started.readReplies(logReader));
      return started;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start the brokers' process: " + e, e);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  private static Process launch(Path java, Path directory) throws IOException {
    try {
      List<String> command = new ArrayList<>(List.of(java.toString()));
      command.addAll(OPTIONS);
      // Native libraries are unpacked there, and so are deleted with the data.
      command.add("-Djava.io.tmpdir=" + directory);
      command.add("-Dalmadia.log.level=" + BrokerLog.wantedLevel());
      command.addAll(
          List.of("-cp", BrokerJars.classPath(directory), MAIN_CLASS, directory.toString()));
      return BrokerJava.builder(command).start();
    } catch (IOException e) {
      Folders.deleteIfExists(directory);
      throw e;
    }
  }

  private static Thread startDaemon(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    thread.start();
    return thread;
  }

  /** Sends a request, and returns the words of its reply. */
  List<String> call(List<String> words) {
    String number = String.valueOf(lastNumber.incrementAndGet());
    StringBuilder request = new StringBuilder(number);
    words.forEach(word -> request.append(' ').append(URLEncoder.encode(word, UTF_8)));
    CompletableFuture<List<String>> answered = new CompletableFuture<>();
    waiting.put(number, answered);
    try {
      // A write fails only if the process has ended, and the reader of replies reports that.
      requests.println(request);
      List<String> reply = lastReply;
      if (reply == null) {
        reply = answered.get(REPLY_MAX.toSeconds(), TimeUnit.SECONDS);
      }
      return switch (reply.get(0)) {
        case "ok" -> reply.subList(1, reply.size());
        case "refused" -> throw new IllegalArgumentException(reply.get(1));
        default -> throw log.failure(reply.get(1));
      };
    } catch (TimeoutException | ExecutionException e) {
      throw log.failure("the brokers' process has not answered in " + REPLY_MAX.toSeconds() + " s");
    } catch (InterruptedException e) {
      throw interrupted(e);
    } finally {
      waiting.remove(number);
    }
  }

  private static IllegalStateException interrupted(InterruptedException cause) {
    Thread.currentThread().interrupt();
    return new IllegalStateException("interrupted while waiting for the brokers", cause);
  }

  private void readLog() {
    try (BufferedReader lines = process.errorReader(UTF_8)) {
      lines.lines().forEach(log::add);
    } catch (IOException | UncheckedIOException e) {
      log.add("cannot read the brokers' log: " + e);
    }
  }

  private void readReplies(Thread logReader) {
    String cause = "the brokers' process has ended";
    try (BufferedReader lines = process.inputReader(UTF_8)) {
      lines.lines().forEach(this::receive);
      cause += " with the exit code " + process.waitFor();
      logReader.join();
      Folders.deleteIfExists(directory);
    } catch (IOException | UncheckedIOException | InterruptedException e) {
      cause += "; " + e;
    } finally {
      List<String> reply = List.of("failed", cause);
      lastReply = reply;
      waiting.values().forEach(answered -> answered.complete(reply));
    }
  }

  private void receive(String line) {
    if (!line.startsWith(REPLY)) {
      log.add(line);
      return;
    }
    List<String> words =
        Arrays.stream(line.split(" ", -1)).map(word -> URLDecoder.decode(word, UTF_8)).toList();
    CompletableFuture<List<String>> answered = waiting.get(words.get(1));
    if (answered != null) {
      answered.complete(words.subList(2, words.size()));
    }
  }

  Process process() {
    return process;
  }

  /** The directory with the data of all clusters. */
  Path directory() {
    return directory;
  }
}
