// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.codec.tls.Pem;
import io.grpc.netty.GrpcSslContexts;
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
import javax.net.ssl.TrustManagerFactory;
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
    try {
      return GrpcSslContexts.forClient().trustManager(trust()).keyManager(identity()).build();
    } catch (GeneralSecurityException e) {
      throw unusable(e);
    }
  }

  SSLContext loadForJdk() throws IOException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(identity().getKeyManagers(), trust().getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw unusable(e);
    }
  }

  private IOException unusable(GeneralSecurityException e) {
    return new IOException("TLS cannot use " + paths() + ": " + e.getMessage(), e);
  }

  private TrustManagerFactory trust() throws IOException, GeneralSecurityException {
    KeyStore store = null;
    if (ca != null) {
      store = emptyStore();
      for (X509Certificate each : Pem.certificates(ca)) {
        store.setCertificateEntry("ca-" + store.size(), each);
      }
    }
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return factory;
  }

  private KeyManagerFactory identity() throws IOException, GeneralSecurityException {
    KeyStore store = emptyStore();
    if (certificate != null && key != null) {
      List<X509Certificate> chain = Pem.certificates(certificate);
      checkValidity(chain.get(0));
      store.setKeyEntry(
          "client", Pem.key(key, chain.get(0)), NO_PASSWORD, chain.toArray(X509Certificate[]::new));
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

  /** JKS, because PKCS12 would encrypt the key with a deliberately slow algorithm. */
  private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }
}
