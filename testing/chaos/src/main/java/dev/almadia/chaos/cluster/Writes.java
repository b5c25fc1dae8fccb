// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.cluster;

import dev.almadia.broker.loopback.WriteDetector;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.MessageToMessageDecoder;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Recognizes writes in the three protocols of clients. A write stores records, commits offsets or a
 * transaction, or settles jobs. All that a client needs before its first write is something else.
 */
final class Writes {
  /** The paths of the unary methods that write, on the gRPC port and the HTTP port. */
  static final Set<String> METHODS =
      Set.of(
          "/almadia.v1.ProducerService/Produce",
          "/almadia.v1.TransactionService/ProduceAtomic",
          "/almadia.v1.TransactionService/CommitTransaction",
          "/almadia.v1.GroupService/CommitOffsets",
          "/almadia.v1.QueueService/Settle");

  private static final Pattern ROUTES =
      Pattern.compile("/v1/topics/[^/]+/(records|queues/[^/]+/leases/.+)");
  private static final Set<Short> KAFKA_KEYS =
      Set.of(
          ApiKeys.PRODUCE.id,
          ApiKeys.OFFSET_COMMIT.id,
          ApiKeys.END_TXN.id,
          ApiKeys.SHARE_ACKNOWLEDGE.id);

  /** Above the limits of a broker's HTTP port. */
  private static final int HTTP_HEAD_BYTES_MAX = 1 << 20;

  private Writes() {}

  static WriteDetector ofGrpc() {
    return new Decoding(new GrpcWrites());
  }

  static WriteDetector ofKafka() {
    return new MessageHeads(0, head -> KAFKA_KEYS.contains(head.getShort(Integer.BYTES)))
        ::completesWrite;
  }

  static WriteDetector ofHttp() {
    return new Decoding(
        new HttpRequestDecoder(HTTP_HEAD_BYTES_MAX, HTTP_HEAD_BYTES_MAX, HTTP_HEAD_BYTES_MAX),
        new HttpWrites());
  }

  /** Runs decoders that emit one object for each write. */
  private static final class Decoding implements WriteDetector {
    /** Its buffers are on the heap, so that the end of a connection needs no release. */
    private static final UnpooledByteBufAllocator HEAP = new UnpooledByteBufAllocator(false);

    private final EmbeddedChannel channel;
    private boolean isUnreadable;

    Decoding(ChannelHandler... decoders) {
      channel = new EmbeddedChannel(decoders);
      channel.config().setAllocator(HEAP);
    }

    @Override
    public boolean completesWrite(ByteBuffer bytes) {
      if (!isUnreadable) {
        try {
          channel.writeInbound(HEAP.heapBuffer(bytes.remaining()).writeBytes(bytes));
        } catch (DecoderException e) {
          isUnreadable = true;
        }
      }
      // Bytes that cannot be decoded may be writes.
      return channel.releaseInbound() || isUnreadable;
    }
  }

  private static final class HttpWrites extends MessageToMessageDecoder<HttpObject> {
    private boolean isWrite;

    @Override
    protected void decode(ChannelHandlerContext context, HttpObject part, List<Object> out) {
      if (part instanceof HttpRequest request) {
        String path = new QueryStringDecoder(request.uri()).rawPath();
        isWrite =
            request.method().equals(HttpMethod.POST)
                && (METHODS.contains(path) || ROUTES.matcher(path).matches());
      }
      if (isWrite && part instanceof LastHttpContent) {
        out.add(true);
      }
    }
  }
}
