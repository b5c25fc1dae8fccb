// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.loopback.PeerDoors;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A stand-in process that accepts a broker's flags and executes one-line commands. Tests use it to
 * observe faults without waiting for a cluster.
 */
public final class EchoBroker {
  private static final String SILENCE = "silence";

  private static int id;

  private EchoBroker() {}

  /** The command of a site for it. */
  static List<String> command() {
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-Xmx32m",
        "-XX:+UseSerialGC",
        "-XX:TieredStopAtLevel=1",
        "-Xshare:auto",
        "-cp",
        System.getProperty("java.class.path"),
        EchoBroker.class.getName());
  }

  /** Flags of {@code almadia server}. */
  public static void main(String[] args) throws IOException {
    Map<String, String> flags = new HashMap<>();
    for (int i = 0; i < args.length; i += 2) {
      flags.put(args[i], args[i + 1]);
    }
    id = Integer.parseInt(flags.get("--broker-id"));
    Path data = Path.of(flags.get("--data"));
    serve(flags.get("--internal-listen"), data);
    serve(flags.get("--listen"), data);
  }

  private static void serve(String address, Path data) throws IOException {
    ServerSocket server = new ServerSocket();
    server.bind(parse(address));
    new Thread(
            () -> {
              while (true) {
                try {
                  Socket socket = server.accept();
                  new Thread(() -> answer(socket, data)).start();
                } catch (IOException e) {
                  throw new IllegalStateException(e);
                }
              }
            })
        .start();
  }

  private static InetSocketAddress parse(String address) {
    int colon = address.lastIndexOf(':');
    return new InetSocketAddress(
        address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
  }

  private static void answer(Socket socket, Path data) {
    try (socket;
        BufferedReader input = reader(socket);
        PrintStream output = new PrintStream(socket.getOutputStream(), true)) {
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        output.println(obey(line.split(" "), data));
      }
    } catch (IOException e) {
      // The other end has gone.
    }
  }

  private static BufferedReader reader(Socket socket) throws IOException {
    return new BufferedReader(
        new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
  }

  private static String obey(String[] order, Path data) {
    try {
      return switch (order[0]) {
        case "echo" -> order[1];
        case "ask" ->
            ask(
                PeerDoors.route(id, Endpoint.parse(order[1])).toString(),
                "echo " + order[2],
                Integer.parseInt(order[3]));
        case "time" -> "" + System.currentTimeMillis();
        case "write", "sync" -> write(data.resolve(order[1]), order[2], order[0].equals("sync"));
        case "read" ->
            Files.exists(data.resolve(order[1]))
                ? Files.readString(data.resolve(order[1]))
                : "none";
        default -> throw new IllegalArgumentException(order[0]);
      };
    } catch (IOException e) {
      return "failed: " + e.getMessage();
    }
  }

  private static String write(Path file, String text, boolean sync) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
      if (sync) {
        channel.force(true);
      }
    }
    return "written";
  }

  /**
   * One order to one of them, on a connection of its own; {@code silence} if no answer comes in
   * time.
   */
  static String ask(String address, String order, int waitMillis) {
    try (Socket socket = new Socket()) {
      socket.connect(parse(address), waitMillis);
      socket.setSoTimeout(waitMillis);
      new PrintStream(socket.getOutputStream(), true).println(order);
      String answer = reader(socket).readLine();
      return answer == null ? SILENCE : answer;
    } catch (IOException e) {
      return SILENCE;
    }
  }
}
