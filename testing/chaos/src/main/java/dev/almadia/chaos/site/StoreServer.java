// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import dev.almadia.broker.config.FreePorts;
import dev.almadia.broker.loopback.Direction;
import dev.almadia.broker.loopback.Proxy;
import dev.almadia.broker.loopback.Trouble;
import dev.almadia.broker.loopback.WriteDetector;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * The S3 server of a site, with fault injection. SeaweedFS listens on loopback, and each broker
 * reaches it through a port of its own in a {@link Proxy}. Any thread.
 */
public final class StoreServer {
  private static final String PROGRAM = "weed";
  private static final String BUCKET = "chaos";
  private static final String KEY = "almadia-chaos";

  /** Its number in a {@link Direction}, which no broker or client has. */
  private static final int STORE = -1;

  private static final int START_SECONDS_MAX = 60;
  private static final int CALL_MILLIS = 5_000;
  private static final int LOOK_MILLIS = 100;

  private final CleanupLog cleanupLog;
  private final Path directory;
  private final ServerProcess process;
  private final String secret = UUID.randomUUID().toString();
  private final Proxy proxy = new Proxy();

  /** SeaweedFS's ports, by the name of their flag. */
  private final Map<String, Integer> ports = new LinkedHashMap<>();

  /** Prepares a server in a new directory. It does not run yet. */
  StoreServer(CleanupLog cleanupLog, Path directory, Path log) throws IOException {
    this.cleanupLog = cleanupLog;
    this.directory = directory;
    this.process = new ServerProcess("the object store", log);
    Files.writeString(
        credentials(),
        "[default]\naws_access_key_id = " + KEY + "\naws_secret_access_key = " + secret + "\n");
    List<ServerSocketChannel> held = new ArrayList<>();
    for (String part : List.of("s3", "master", "volume", "filer")) {
      for (boolean isGrpc : List.of(false, true)) {
        held.add(FreePorts.bind(InetAddress.getLoopbackAddress()));
        int port = FreePorts.of(held.get(held.size() - 1));
        ports.put(part + (isGrpc ? ".port.grpc" : ".port"), port);
        // SeaweedFS also listens on these files, and leaves them behind when it is killed.
        String socket = "/tmp/seaweedfs-" + part + (isGrpc ? "-grpc-" : "-") + port + ".sock";
        cleanupLog.note(new HostResource(HostResource.Kind.FILES, socket));
      }
    }
    for (ServerSocketChannel port : held) {
      port.close();
    }
  }

  static boolean isInstalled() {
    return Shell.has(PROGRAM);
  }

  /** Says why a site has no such server. */
  public static String missing() {
    return isInstalled()
        ? "needs the workload tiering"
        : "needs SeaweedFS's command weed on the PATH";
  }

  private Path credentials() {
    return directory.resolve("credentials");
  }

  private int port(String flag) {
    return ports.getOrDefault(flag, 0);
  }

  /** Opens a broker's port on the given address, and returns the broker's settings for it. */
  List<String> add(int broker, String host) throws IOException {
    ServerSocketChannel door = FreePorts.bind(InetAddress.getByName(host));
    String endpoint = "http://" + host + ":" + FreePorts.of(door);
    proxy.open(door, new Direction(broker, STORE), port("s3.port"), () -> WriteDetector.NONE);
    return List.of(
        "object-store=s3://" + BUCKET,
        "object-endpoint=" + endpoint,
        "object-credentials=file:" + credentials());
  }

  /** Starts the server unless it runs, and waits until it takes objects. */
  synchronized void start() {
    if (process.isRunning()) {
      return;
    }
    List<String> command =
        new ArrayList<>(
            List.of(
                PROGRAM,
                "-logtostderr",
                "server",
                "-s3",
                "-dir=" + directory,
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-s3.port.iceberg=0",
                "-master.peers=none",
                "-master.telemetry=false",
                "-master.volumeSizeLimitMB=1024",
                "-volume.max=100",
                "-volume.minFreeSpace=0"));
    ports.forEach((flag, port) -> command.add("-" + flag + "=" + port));
    cleanupLog.note(
        HostResource.of(
            process.start(
                command, Map.of("AWS_ACCESS_KEY_ID", KEY, "AWS_SECRET_ACCESS_KEY", secret))));
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(START_SECONDS_MAX);
    // A file in the bucket's folder makes the bucket, and needs no signature.
    while (!succeeds("PUT", port("filer.port"), "/buckets/" + BUCKET + "/ready")
        || !succeeds("GET", port("s3.port"), "/status")) {
      if (!process.isRunning() || System.nanoTime() - endNanos > 0) {
        throw new SiteException("the object store does not start; see " + process.log());
      }
      Pause.millis(LOOK_MILLIS);
    }
  }

  private static boolean succeeds(String method, int port, String path) {
    return Health.succeeds(method, "127.0.0.1:" + port + path, CALL_MILLIS);
  }

  /** SIGKILL; returns when the process is gone. {@link Site#startAll} starts it again. */
  public void kill() {
    process.kill();
  }

  /** Holds back a broker's requests. They arrive late, after {@link #heal}. */
  public void cutRequests(int broker) {
    proxy.trouble(new Direction(broker, STORE), Trouble.CUT);
  }

  /** Holds back the answers to a broker, whose requests still take effect. */
  public void cutAnswers(int broker) {
    proxy.trouble(new Direction(STORE, broker), Trouble.CUT);
  }

  /** Delays the answers to a broker by one to two times so long. */
  public void delay(int broker, int millis) {
    proxy.trouble(new Direction(STORE, broker), new Trouble(false, millis, millis));
  }

  /** Ends cuts and delays. */
  public void heal() {
    proxy.heal();
  }

  void close() {
    process.beginKill();
    proxy.close();
  }
}
