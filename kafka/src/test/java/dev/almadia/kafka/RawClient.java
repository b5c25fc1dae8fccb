// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka;

import static dev.almadia.broker.Waits.HANG_MS;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;

/** Sends single requests of any version to a Kafka port, without retries. One thread. */
public final class RawClient implements AutoCloseable {
  private final Socket socket;
  private final DataInputStream in;
  private int correlationId;

  public RawClient(int port) throws IOException {
    this(new Socket("127.0.0.1", port));
  }

  public RawClient(Socket socket) throws IOException {
    this.socket = socket;
    socket.setSoTimeout(HANG_MS);
    socket.setTcpNoDelay(true);
    in = new DataInputStream(socket.getInputStream());
  }

  /** Shortens the wait for responses, where a late one is the fault that a test looks for. */
  public RawClient waitingAtMost(Duration wait) throws IOException {
    socket.setSoTimeout((int) wait.toMillis());
    return this;
  }

  /** Sends a request in its newest version and reads the response. */
  public <R extends ApiMessage> R call(ApiMessage request) throws IOException {
    return call(request, ApiKeys.forId(request.apiKey()).latestVersion(false));
  }

  public <R extends ApiMessage> R call(ApiMessage request, int version) throws IOException {
    return receive(send(request, version));
  }

  /** Sends without waiting; pass the result to {@link #receive}. */
  public RequestHeader send(ApiMessage request, int version) throws IOException {
    var header =
        new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "raw", ++correlationId);
    sendFrame(encode(header, request));
    return header;
  }

  public static byte[] encode(RequestHeader header, ApiMessage request) {
    return MessageUtil.byteBufferToArray(
        org.apache.kafka.common.requests.RequestUtils.serialize(
            header.data(), header.headerVersion(), request, header.apiVersion()));
  }

  /** Reads the next response, which must be the one to this request. */
  @SuppressWarnings("unchecked")
  public <R extends ApiMessage> R receive(RequestHeader header) throws IOException {
    return (R) AbstractResponse.parseResponse(receiveFrame(), header).data();
  }

  public void sendFrame(byte[] content) throws IOException {
    sendBytes(ByteBuffer.allocate(4 + content.length).putInt(content.length).put(content).array());
  }

  public void sendBytes(byte[] bytes) throws IOException {
    socket.getOutputStream().write(bytes);
  }

  public ByteBuffer receiveFrame() throws IOException {
    return ByteBuffer.wrap(in.readNBytes(in.readInt()));
  }

  /** Waits for the next byte, and returns whether the broker closed the connection instead. */
  public boolean isClosedByBroker() throws IOException {
    try {
      return in.read() < 0;
    } catch (SocketException reset) {
      return true;
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
