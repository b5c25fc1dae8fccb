// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.errors.IllegalSaslStateException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.jspecify.annotations.Nullable;

/**
 * The SASL exchange of one connection: PLAIN (RFC 4616) and OAUTHBEARER (RFC 7628). Either carries
 * an API key or a JWT. A client may repeat it to renew its credentials (KIP-368). Event loop only.
 */
final class Sasl {
  private static final String PLAIN = "PLAIN";
  private static final List<String> MECHANISMS = List.of(PLAIN, "OAUTHBEARER");

  /** The user name is free text. An authorization id must repeat it. */
  private static final Pattern PLAIN_MESSAGE =
      Pattern.compile("(?:\\x00[^\\x00]++|([^\\x00]++)\\x00\\1)\\x00(?<token>[^\\x00]++)");

  private static final Pattern BEARER_MESSAGE =
      Pattern.compile("n,[^,]*+,.*?\\x01auth=(?i:bearer) ++(?<token>[^\\x01]++)\\x01.*");

  /** Room for the largest token that the gRPC port takes, 8 KiB, and for extensions. */
  private static final int MESSAGE_BYTES_MAX = 9 << 10;

  private final Session session;

  /** Set between a handshake and its token. */
  private @Nullable String mechanism;

  private boolean isBare;

  Sasl(Session session) {
    this.session = session;
  }

  /** Whether a handshake has begun and its token has not arrived. */
  boolean awaitsToken() {
    return mechanism != null;
  }

  /** Whether the last handshake had version 0, whose token and reply have no Kafka header. */
  boolean isBare() {
    return isBare;
  }

  /** Presents a bare token as a SaslAuthenticate request. */
  static RequestParser.Parsed wrap(ByteBuffer frame) {
    byte[] token = MessageUtil.byteBufferToArray(frame);
    var body =
        new SaslAuthenticateRequest(
            new SaslAuthenticateRequestData().setAuthBytes(token), (short) 0);
    return new RequestParser.Parsed(
        new RequestHeaderData(), body, token.length, token.length, false);
  }

  SaslHandshakeResponseData handshake(SaslHandshakeRequestData request, short version) {
    var response = new SaslHandshakeResponseData().setMechanisms(MECHANISMS);
    if (!MECHANISMS.contains(request.mechanism())) {
      return response.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code());
    }
    mechanism = request.mechanism();
    isBare = version == 0;
    return response;
  }

  CompletableFuture<SaslAuthenticateResponseData> authenticate(
      SaslAuthenticateRequestData request) {
    String chosen = mechanism;
    mechanism = null;
    if (chosen == null) {
      throw new IllegalSaslStateException("SaslAuthenticate must follow SaslHandshake");
    }
    Matcher message =
        (chosen.equals(PLAIN) ? PLAIN_MESSAGE : BEARER_MESSAGE)
            .matcher(new String(request.authBytes(), StandardCharsets.UTF_8));
    if (request.authBytes().length > MESSAGE_BYTES_MAX || !message.matches()) {
      throw new SaslAuthenticationException(
          "Authentication failed: invalid SASL/" + chosen + " message");
    }
    return session
        .authenticate(message.group("token"))
        .thenApply(
            lifetimeMs ->
                new SaslAuthenticateResponseData()
                    .setErrorMessage(null)
                    .setSessionLifetimeMs(lifetimeMs));
  }
}
