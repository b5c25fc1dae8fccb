// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import dev.almadia.broker.security.auth.Authenticator;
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
 * The SASL exchange of one connection: SCRAM, PLAIN (RFC 4616) or OAUTHBEARER (RFC 7628). The last
 * two carry an API key or a JWT, and PLAIN also a password. A client may repeat it to renew its
 * credentials (KIP-368). Event loop only.
 */
final class Sasl {
  private static final String PLAIN = "PLAIN";
  private static final List<String> MECHANISMS =
      List.of(PLAIN, "OAUTHBEARER", "SCRAM-SHA-256", "SCRAM-SHA-512");
  private static final List<String> SCRAM_MECHANISMS =
      MECHANISMS.stream().filter(Scram.MECHANISMS::containsKey).toList();

  /** An authorization id must repeat the user name. */
  private static final Pattern PLAIN_MESSAGE =
      Pattern.compile(
          "(?=\\x00|([^\\x00]++)\\x00\\1\\x00)[^\\x00]*+\\x00(?<user>[^\\x00]++)\\x00(?<token>[^\\x00]++)");

  private static final Pattern BEARER_MESSAGE =
      Pattern.compile(
          "n,[^,]*+,.*?\\x01auth=(?i:bearer) ++(?<token>[^\\x01]++)\\x01.*", Pattern.DOTALL);

  /** SCRAM carries no token, and the broker keeps and repeats its first message. */
  private static final int SCRAM_BYTES_MAX = 9 << 10;

  private static final int HEAP_PER_TOKEN_BYTE = 3;

  private final Session session;

  /** Set between a handshake and its token. */
  private @Nullable String mechanism;

  private @Nullable Scram scram;
  private boolean isBare;
  private int messageBytes;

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

  /** The heap of a long token that the session keeps, with its groups; 0 for a short one. */
  long keptBytes() {
    return messageBytes > SCRAM_BYTES_MAX ? (long) HEAP_PER_TOKEN_BYTE * messageBytes : 0;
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
    List<String> offered = session.takesOnlyScram() ? SCRAM_MECHANISMS : MECHANISMS;
    var response = new SaslHandshakeResponseData().setMechanisms(offered);
    if (!offered.contains(request.mechanism())) {
      return response.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code());
    }
    mechanism = request.mechanism();
    isBare = version == 0;
    scram = Scram.MECHANISMS.containsKey(mechanism) ? new Scram(session, mechanism) : null;
    return response;
  }

  CompletableFuture<SaslAuthenticateResponseData> authenticate(
      SaslAuthenticateRequestData request) {
    String chosen = mechanism;
    mechanism = null;
    if (chosen == null) {
      throw new IllegalSaslStateException("SaslAuthenticate must follow SaslHandshake");
    }
    if (request.authBytes().length
        > (scram == null ? Authenticator.HEADER_BYTES_MAX : SCRAM_BYTES_MAX)) {
      throw new SaslAuthenticationException(
          "Authentication failed: the SASL/"
              + chosen
              + " message is too long"
              + (scram == null ? "; a token may have 64 KiB" : ""));
    }
    messageBytes = request.authBytes().length;
    if (scram != null) {
      boolean isLast = scram.awaitsProof();
      CompletableFuture<SaslAuthenticateResponseData> response = scram.answer(request.authBytes());
      mechanism = isLast ? null : chosen;
      return response;
    }
    Matcher message =
        (chosen.equals(PLAIN) ? PLAIN_MESSAGE : BEARER_MESSAGE)
            .matcher(new String(request.authBytes(), StandardCharsets.UTF_8));
    if (!message.matches()) {
      throw new SaslAuthenticationException(
          "Authentication failed: invalid SASL/" + chosen + " message");
    }
    return session
        .authenticate(chosen.equals(PLAIN) ? message.group("user") : "", message.group("token"))
        .thenApply(lifetimeMs ->
            new SaslAuthenticateResponseData()
                .setErrorMessage(null)
                .setSessionLifetimeMs(lifetimeMs));
  }
}
