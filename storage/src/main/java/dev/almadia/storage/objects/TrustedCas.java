// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** Trusts the CAs of a file, and those of the JVM, which Amazon's token service needs. */
final class TrustedCas {
  private TrustedCas() {}

  static TrustManager[] with(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      List<Certificate> cas =
          new ArrayList<>(CertificateFactory.getInstance("X.509").generateCertificates(in));
      if (cas.isEmpty()) {
        throw new CertificateException("the file is empty");
      }
      for (TrustManager ofJvm : managersOf(null)) {
        if (ofJvm instanceof X509TrustManager manager) {
          cas.addAll(List.of(manager.getAcceptedIssuers()));
        }
      }
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (Certificate ca : cas) {
        store.setCertificateEntry("ca-" + store.size(), ca);
      }
      return managersOf(store);
    } catch (IOException | GeneralSecurityException e) {
      throw ObjectStoreException.unavailable(
          "object-tls-ca must be a readable file with certificates in PEM format, and "
              + file
              + " is not");
    }
  }

  private static TrustManager[] managersOf(@Nullable KeyStore store)
      throws GeneralSecurityException {
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return factory.getTrustManagers();
  }
}
