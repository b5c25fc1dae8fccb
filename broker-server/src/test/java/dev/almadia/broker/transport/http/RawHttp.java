// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import static dev.almadia.broker.Waits.HANG_MS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An HTTP client on a socket, which can also send what real clients refuse to. */
public final class RawHttp implements Closeable {
  public static final String JSON = "content-type: application/json";

  private final Socket socket;
  private final InputStream in;

  /** A response; header names are in lower case. */
  public record Response(int status, Map<String, String> headers, ByteString body) {
    public String text() {
      return body.toStringUtf8();
    }

    public JsonObject json() {
      return JsonParser.parseString(text()).getAsJsonObject();
    }

    /** Without keepalives. */
    public List<String> lines() {
      return text().lines().filter(line -> !line.isEmpty() && !line.equals(":")).toList();
    }
  }

  public RawHttp(int port) throws IOException {
    this(new Socket(), port);
  }

  public RawHttp(Socket socket, int port) throws IOException {
    this.socket = socket;
    socket.setReceiveBufferSize(64 << 10);
    socket.setSoTimeout(HANG_MS);
    socket.setTcpNoDelay(true);
    socket.connect(new InetSocketAddress("127.0.0.1", port));
    in = new BufferedInputStream(socket.getInputStream());
  }

  /** Makes one request, such as "GET /metrics", on a connection of its own. */
  public static Response call(int port, String line, ByteString body, String... headers)
      throws IOException {
    try (RawHttp http = new RawHttp(port)) {
      return http.request(line, body, headers).response();
    }
  }

  public RawHttp request(String line, ByteString body, String... headers) throws IOException {
    send(
        line
            + " HTTP/1.1\r\n"
            + Stream.of(headers).map(header -> header + "\r\n").collect(Collectors.joining())
            + "content-length: "
            + body.size()
            + "\r\n\r\n");
    body.writeTo(socket.getOutputStream());
    return this;
  }

  public RawHttp send(String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(UTF_8));
    return this;
  }

  /** Unlike a close, this also ends a unary call that is no long poll for jobs. */
  void reset() throws IOException {
    socket.setSoLinger(true, 0);
    socket.close();
  }

  RawHttp endOutput() throws IOException {
    socket.shutdownOutput();
    return this;
  }

  /** Reads status and headers only. */
  public Response head() throws IOException {
    int status = Integer.parseInt(line().split(" ")[1]);
    Map<String, String> headers = new HashMap<>();
    for (String line = line(); !line.isEmpty(); line = line()) {
      String[] parts = line.split(": ", 2);
      headers.put(parts[0], parts[1]);
    }
    return new Response(status, headers, ByteString.EMPTY);
  }

  public Response response() throws IOException {
    Response head = head();
    return new Response(
        head.status(),
        head.headers(),
        head.headers().containsKey("transfer-encoding")
            ? chunks()
            : ByteString.copyFrom(
                in.readNBytes(
                    Integer.parseInt(head.headers().getOrDefault("content-length", "0")))));
  }

  /** The next chunk of a stream; empty at its end. */
  public ByteString chunk() throws IOException {
    byte[] bytes = in.readNBytes(Integer.parseInt(line(), 16));
    assertThat(line()).isEmpty();
    return ByteString.copyFrom(bytes);
  }

  /** The rest of a stream. */
  public ByteString chunks() throws IOException {
    ByteString all = ByteString.EMPTY;
    for (ByteString chunk = chunk(); !chunk.isEmpty(); chunk = chunk()) {
      all = all.concat(chunk);
    }
    return all;
  }

  /** Reads a stream until it has this text, and returns all that was read. */
  public String until(String text) throws IOException {
    StringBuilder all = new StringBuilder();
    while (all.indexOf(text) < 0) {
      ByteString chunk = chunk();
      assertThat(chunk).as("a stream that ended after " + all).isNotEmpty();
      all.append(chunk.toStringUtf8());
    }
    return all.toString();
  }

  /** All that arrives until the server closes the connection. */
  String rest() throws IOException {
    return new String(in.readAllBytes(), UTF_8);
  }

  private String line() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int c = in.read(); c != '\n'; c = in.read()) {
      if (c < 0) {
        throw new EOFException();
      }
      line.append((char) c);
    }
    return line.substring(0, line.length() - 1);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
