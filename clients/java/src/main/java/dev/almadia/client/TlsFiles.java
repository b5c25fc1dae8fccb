// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.codec.tls.Identity;
import dev.almadia.codec.tls.Pem;
import dev.almadia.codec.tls.Trust;
import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The PEM files of a client's TLS connections.
 *
 * @param ca the trusted CAs; null for the JVM's trust store
 * @param certificate the client's certificate chain; null for none
 * @param key that certificate's key
 */
record TlsFiles(@Nullable Path ca, @Nullable Path certificate, @Nullable Path key) {
  static final TlsFiles NONE = new TlsFiles(null, null, null);

  /** The key store exists only in memory. */
  private static final char[] NO_PASSWORD = {};

  List<Path> paths() {
    return Stream.of(ca, certificate, key).filter(Objects::nonNull).toList();
  }

  /** Loads the files for gRPC, which prefers netty-tcnative to the JDK's slower TLS. */
  SslContext loadForGrpc() throws IOException {
    List<X509Certificate> cas = cas();
    try {
      return GrpcSslContexts.forClient()
          .trustManager(Trust.managers(cas))
          .keyManager(identity(cas, OpenSsl.isAvailable()))
          .build();
    } catch (GeneralSecurityException e) {
      throw unusable(e);
    }
  }

  SSLContext loadForJdk() throws IOException {
    List<X509Certificate> cas = cas();
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          identity(cas, false).getKeyManagers(), Trust.managers(cas).getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw unusable(e);
    }
  }

  private IOException unusable(GeneralSecurityException e) {
    return new IOException("TLS cannot use " + paths() + ": " + e.getMessage(), e);
  }

  private List<X509Certificate> cas() throws IOException {
    return ca == null ? List.of() : Pem.certificates(ca);
  }

  private KeyManagerFactory identity(List<X509Certificate> cas, boolean isBoringSsl)
      throws IOException, GeneralSecurityException {
    KeyStore store = Trust.emptyStore();
    if (certificate != null && key != null) {
      Identity own = Identity.read(certificate, key, cas);
      checkValidity(own.certificate());
      own.checkClientUsage(certificate);
      if (isBoringSsl) {
        own.checkKeyType(certificate);
      }
      store.setKeyEntry(
          "client", own.key(), NO_PASSWORD, own.chain().toArray(X509Certificate[]::new));
    }
    KeyManagerFactory factory =
        KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(store, NO_PASSWORD);
    return factory;
  }

  /** A broker would refuse an expired certificate with less detail. */
  private void checkValidity(X509Certificate own) throws IOException {
    Instant end = own.getNotAfter().toInstant();
    if (Instant.now().isAfter(end)) {
      throw new IOException(
          "the certificate '" + certificate + "' expired at " + end + "; renew it");
    }
  }
}
