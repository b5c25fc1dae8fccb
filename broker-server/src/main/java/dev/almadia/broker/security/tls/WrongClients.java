// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs clients that speak the protocol of another port. Their own errors rarely say so. Any thread.
 */
public final class WrongClients {
  private static final Logger LOG = LoggerFactory.getLogger(WrongClients.class);
  private static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int PEEK_BYTES = 8;

  /** What the first bytes of a connection can be. */
  public enum Protocol {
    GRPC("gRPC", "PRI \\* .*", "the port of the setting listen, 9400 by default"),
    HTTP("HTTP", "[A-Z]{3,7} .*", "the port of the setting http-listen, 9402 by default"),
    KAFKA(
        "Kafka",
        "\\x00...\\x00.*",
        "the port of the setting kafka-listen, which is off by default"),
    TLS(
        "TLS",
        "\\x16\\x03.*",
        "a broker with certificates; this one has no setting certs, so turn TLS off in the client");

    private final String title;
    private final Pattern start;
    private final String needs;

    Protocol(String title, String start, String needs) {
      this.title = title;
      this.start = Pattern.compile(start, Pattern.DOTALL);
      this.needs = needs;
    }
  }

  private final Protocol served;
  private final Map<Protocol, Long> loggedNanos = new EnumMap<>(Protocol.class);

  public WrongClients(Protocol served) {
    this.served = served;
  }

  /** A handler for one connection, behind TLS if there is any. It passes all bytes on. */
  public ChannelHandler newHandler() {
    return new ChannelInboundHandlerAdapter() {
      @Override
      public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof ByteBuf in) {
          mistakeIn(
                  in.toString(
                      in.readerIndex(),
                      Math.min(PEEK_BYTES, in.readableBytes()),
                      StandardCharsets.ISO_8859_1),
                  System.nanoTime())
              .ifPresent(mistake ->
                  LOG.warn("{} {}", ConnectionLog.addressOf(context.channel()), mistake));
        }
        context.fireChannelRead(message);
        if (!context.isRemoved()) {
          context.pipeline().remove(this);
        }
      }
    };
  }

  /** Names each mistake once a minute, because such clients retry at once. */
  Optional<String> mistakeIn(String firstBytes, long nowNanos) {
    return Stream.of(Protocol.values())
        .filter(one -> one.start.matcher(firstBytes).matches())
        .findFirst()
        .filter(spoken -> spoken != served && isDue(spoken, nowNanos))
        .map(spoken ->
            "speaks "
                + spoken.title
                + " at the "
                + served.title
                + " port; it needs "
                + spoken.needs);
  }

  private synchronized boolean isDue(Protocol spoken, long nowNanos) {
    Long last = loggedNanos.get(spoken);
    boolean isDue = last == null || nowNanos - last >= PERIOD_NANOS;
    if (isDue) {
      loggedNanos.put(spoken, nowNanos);
    }
    return isDue;
  }
}
