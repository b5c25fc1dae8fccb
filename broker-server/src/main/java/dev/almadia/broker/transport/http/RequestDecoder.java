// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.security.auth.Authenticator;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.util.AsciiString;
import java.util.List;

/**
 * Decodes the requests of one connection, and counts the memory of long headers as they arrive.
 * Anybody can send them. Netty keeps the buffer for the longest line, so they count until the
 * connection closes. Event loop only.
 */
final class RequestDecoder extends HttpRequestDecoder {
  static final String LIMITS =
      "the request line may have 8 KiB, a token 64 KiB, and at most 1,000 headers 80 KiB";

  private static final int LINE_BYTES_MAX = 8 << 10;

  /** Three bytes on the wire can make a header of a hundred. */
  private static final int HEADERS_MAX = 1_000;

  /** The limit on connections covers a request line and headers without a long token. */
  private static final int FREE_BYTES = LINE_BYTES_MAX + Authenticator.SHORT_HEADER_BYTES_MAX;

  /** A header is in the received bytes, in the buffer for lines, and in its text. */
  private static final int COPIES = 4;

  private final FairShares.Holding memory;
  private long headBytes;
  private int headers;

  RequestDecoder(FairShares.Holding memory) {
    super(
        new HttpDecoderConfig()
            .setMaxInitialLineLength(LINE_BYTES_MAX)
            .setMaxHeaderSize(Authenticator.HEADER_BYTES_MAX));
    this.memory = memory;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf input, List<Object> decoded)
      throws Exception {
    int before = input.readableBytes();
    int known = decoded.size();
    super.decode(context, input, decoded);
    List<Object> parts = decoded.subList(known, decoded.size());
    headBytes += before - input.readableBytes();
    for (Object part : parts) {
      headBytes -= part instanceof HttpContent body ? body.content().readableBytes() : 0;
    }
    // Netty leaves an unfinished line in the input.
    long bytes = headBytes + (input.readableBytes() == before ? before : 0);
    if (!parts.isEmpty()) {
      headBytes = 0;
    }
    if (bytes > FREE_BYTES && !memory.tryGrow(Math.max(0, COPIES * bytes - memory.amount()))) {
      input.skipBytes(input.readableBytes());
      throw new DecoderException("request-memory-bytes has no room for long headers");
    }
  }

  @Override
  protected HttpMessage createMessage(String[] initialLine) throws Exception {
    headers = 0;
    return super.createMessage(initialLine);
  }

  @Override
  protected AsciiString splitHeaderName(byte[] line, int start, int length) {
    if (++headers > HEADERS_MAX) {
      throw new TooLongHttpHeaderException(LIMITS);
    }
    return super.splitHeaderName(line, start, length);
  }
}
