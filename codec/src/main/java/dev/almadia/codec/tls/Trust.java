// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.tls;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Builds what TLS clients need to trust certain CAs. */
public final class Trust {
  private Trust() {}

  /** Trusts these CAs, or the JVM's trust store if there are none. */
  public static TrustManagerFactory managers(List<X509Certificate> cas)
      throws IOException, GeneralSecurityException {
    KeyStore store = emptyStore();
    for (X509Certificate ca : cas) {
      store.setCertificateEntry("ca-" + store.size(), ca);
    }
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(cas.isEmpty() ? null : store);
    return factory;
  }

  /** JKS, because PKCS12 would encrypt a key with a deliberately slow algorithm. */
  public static KeyStore emptyStore() throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }

  /** Lets a request trust these CAs, or the JVM's trust store if there are none. */
  public static HttpURLConnection trusting(HttpURLConnection connection, List<X509Certificate> cas)
      throws IOException {
    if (connection instanceof HttpsURLConnection https && !cas.isEmpty()) {
      try {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, managers(cas).getTrustManagers(), null);
        https.setSSLSocketFactory(context.getSocketFactory());
      } catch (GeneralSecurityException e) {
        throw new IOException("TLS cannot use the issuer's CA: " + e.getMessage(), e);
      }
    }
    return connection;
  }
}
