// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import com.google.common.base.Throwables;
import dev.almadia.broker.core.SafeText;
import dev.almadia.net.BulkTransfer;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.time.Instant;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;

/**
 * Checks the peer after the TLS handshake, before gRPC reads or sends anything. A trust manager
 * could not do that, because a resumed session bypasses it. Event loop.
 */
final class HandshakeCheck extends ChannelInboundHandlerAdapter {
  private final Rule rule;
  private final Consumer<String> onFailure;

  /** Accepts a session, or throws the reason why not. */
  interface Rule {
    void check(SSLSession session) throws SSLException;
  }

  HandshakeCheck(Rule rule, Consumer<String> onFailure) {
    this.rule = rule;
    this.onFailure = onFailure;
  }

  /** Starts one of gRPC's own negotiations after the given handler. */
  static void negotiate(ChannelHandlerContext after, ChannelHandler negotiation) {
    after.pipeline().addAfter(after.name(), null, negotiation);
    after.fireUserEventTriggered(InternalProtocolNegotiationEvent.getDefault());
  }

  /** Starts gRPC's TLS negotiation, and inserts this check between TLS and gRPC. */
  void negotiateTls(ChannelHandlerContext after, ChannelHandler negotiation) {
    negotiate(after, negotiation);
    ChannelHandlerContext tls = after.pipeline().context(SslHandler.class);
    if (tls == null) {
      var _ = after.close();
    } else {
      ((SslHandler) tls.handler()).setWrapDataSize(BulkTransfer.PIECE_BYTES);
      after.pipeline().addAfter(tls.name(), null, this);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (!(event instanceof SslHandshakeCompletionEvent handshake)) {
      context.fireUserEventTriggered(event);
      return;
    }
    SslHandshakeCompletionEvent result = handshake.isSuccess() ? check(context) : handshake;
    if (result.cause() instanceof SSLException failure) {
      onFailure.accept(reasonOf(failure));
    }
    context.fireUserEventTriggered(result);
    if (result.isSuccess()) {
      context.pipeline().remove(this);
    }
  }

  private SslHandshakeCompletionEvent check(ChannelHandlerContext context) {
    try {
      rule.check(context.pipeline().get(SslHandler.class).engine().getSession());
      return SslHandshakeCompletionEvent.SUCCESS;
    } catch (SSLException e) {
      return new SslHandshakeCompletionEvent(e);
    }
  }

  /** Why a handshake failed, in one line. */
  static String reasonOf(Throwable failure) {
    Throwable root = Throwables.getRootCause(failure);
    String detail = SafeText.of(String.valueOf(root.getMessage()));
    if (root instanceof NotSslRecordException) {
      return "the peer does not speak TLS; it needs the setting certs, or a new broker needs the setting insecure to join it";
    }
    if (root instanceof CertificateExpiredException) {
      return "the certificate has expired (" + detail + ")";
    }
    if (root instanceof CertificateNotYetValidException) {
      return "the certificate is not valid yet ("
          + detail
          + "), and this broker's clock says "
          + Instant.now();
    }
    if (root instanceof CertPathBuilderException) {
      return "no CA in ca.crt signed the certificate";
    }
    return detail;
  }
}
