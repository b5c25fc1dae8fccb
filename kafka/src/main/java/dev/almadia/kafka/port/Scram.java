// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import dev.almadia.internal.v1.StoredPassword;
import dev.almadia.v1.ScramMechanism;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.ScramCredentialCallback;
import org.apache.kafka.common.security.scram.internals.ScramSaslServer;
import org.jspecify.annotations.Nullable;

/** One SCRAM exchange (RFC 5802), on the SASL server of kafka-clients. Event loop only. */
final class Scram {
  static final Map<String, ScramMechanism> MECHANISMS =
      Map.of(
          "SCRAM-SHA-256",
          ScramMechanism.SCRAM_MECHANISM_SHA_256,
          "SCRAM-SHA-512",
          ScramMechanism.SCRAM_MECHANISM_SHA_512);

  private final Session session;
  private final ScramMechanism mechanism;
  private final SaslServer server;
  private String user = "";

  /** Null until the client's first message was read. */
  private @Nullable StoredPassword password;

  Scram(Session session, String name) {
    this.session = session;
    this.mechanism = Objects.requireNonNull(MECHANISMS.get(name));
    try {
      server =
          new ScramSaslServer.ScramSaslServerFactory()
              .createSaslServer(name, "kafka", "", Map.of(), this::lookUp);
    } catch (SaslException e) {
      throw new IllegalStateException("the Java platform lacks " + name, e);
    }
  }

  private void lookUp(Callback... callbacks) throws UnsupportedCallbackException {
    for (Callback callback : callbacks) {
      if (callback instanceof NameCallback name) {
        user = name.getDefaultName();
      } else if (callback.getClass() == ScramCredentialCallback.class) {
        password = session.password(user, mechanism);
        ((ScramCredentialCallback) callback)
            .scramCredential(
                new ScramCredential(
                    password.getSalt().toByteArray(),
                    password.getStoredKey().toByteArray(),
                    password.getServerKey().toByteArray(),
                    password.getIterations()));
      } else {
        throw new UnsupportedCallbackException(callback, "delegation tokens are not supported");
      }
    }
  }

  /** Whether the next message is the client's proof, which ends the exchange. */
  boolean awaitsProof() {
    return password != null;
  }

  CompletableFuture<SaslAuthenticateResponseData> answer(byte[] message) {
    StoredPassword claimed = password;
    var response = new SaslAuthenticateResponseData().setErrorMessage(null);
    try {
      response.setAuthBytes(server.evaluateResponse(message));
    } catch (SaslException | IllegalArgumentException e) {
      if (claimed == null) {
        throw new SaslAuthenticationException("Authentication failed: invalid SCRAM message");
      }
      return session.endScram(claimed, false).thenApply(response::setSessionLifetimeMs);
    }
    return claimed == null
        ? CompletableFuture.completedFuture(response)
        : session.endScram(claimed, server.isComplete()).thenApply(response::setSessionLifetimeMs);
  }
}
