// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.ConfigLoader;
import dev.almadia.broker.core.StartupException;
import dev.almadia.cli.Main;
import dev.almadia.cli.common.Console;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Runs brokers and CLI commands in one JVM, where a start costs a fraction of a new process. Each
 * line of standard input is a request in JSON, and gets one line in response.
 */
public final class BrokerHost {
  /** Each Raft group of the sweep still has a column family of its own. */
  private static final int LOG_FAMILIES = 11;

  private static final long DAMAGE_WAIT_MS = 2_000;

  private record Request(String action, int broker, Map<String, String> settings, String[] words) {}

  private final Map<Integer, Server> servers = new HashMap<>();

  public static void main(String[] args) throws Exception {
    BrokerHost host = new BrokerHost();
    Gson json = new Gson();
    BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    try {
      for (String line; (line = requests.readLine()) != null; ) {
        System.out.println(json.toJson(host.serve(json.fromJson(line, Request.class))));
      }
    } catch (Exception | Error e) {
      e.printStackTrace();
    }
    Runtime.getRuntime().halt(0);
  }

  private Object serve(Request request) throws Exception {
    Server server = servers.get(request.broker());
    switch (request.action()) {
      case "start" -> {
        server = new Server(ConfigLoader.load(null, request.settings()));
        servers.put(request.broker(), server);
        server.start();
      }
      case "stop" -> server.isStopping = true;
      case "flush" -> server.flush();
      case "allow-payload-files" -> server.allowPayloadFiles();
      case "state" -> {}
      case "cli" -> {
        return runCommand(request.words());
      }
      default -> throw new IllegalArgumentException(request.action());
    }
    return server.state();
  }

  private static List<Object> runCommand(String[] words) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream both = new PrintStream(output, true, UTF_8);
    Console console =
        new Console(InputStream.nullInputStream(), both, both, Map.of(), false, false, false);
    return List.of(Main.run(console, words), output.toString(UTF_8));
  }

  /** Does what the process of {@code almadia server} does. */
  private static final class Server extends Thread {
    private static final long POLL_MS = 20;

    private final BrokerConfig config;

    // Shared with the thread that serves the requests.
    private volatile Broker broker;
    private volatile boolean isStopping;
    private volatile String end = "stopped";

    Server(BrokerConfig config) {
      super("server-" + config.brokerId());
      this.config = config;
    }

    @Override
    public void run() {
      try {
        do {
          broker =
              Broker.start(
                  config,
                  (failed, cause) -> end = "crashed: " + cause,
                  new StartOptions(
                      LOG_FAMILIES, StartOptions.EMBEDDED.segments(), 0, DAMAGE_WAIT_MS));
          while (!broker.hasEnded() && !isStopping) {
            Thread.sleep(POLL_MS);
          }
          broker.kill();
        } while (broker.beginsAnew() && !isStopping);
      } catch (StartupException e) {
        end = "refused: " + e.getMessage();
      } catch (Exception | Error e) {
        e.printStackTrace();
        end = "crashed: " + e;
      }
    }

    String state() {
      if (!isAlive()) {
        return end;
      }
      return broker == null || broker.hasEnded() ? "starting" : "running";
    }

    /** A new broker does this up to a second after its cluster has formed. */
    void allowPayloadFiles() {
      broker.running().store().allowNewestFormat();
    }

    /** The first step of a scrub flushes the memtables. No API does that at a chosen moment. */
    void flush() {
      broker.running().store().scrub("", 1, false);
    }
  }
}
