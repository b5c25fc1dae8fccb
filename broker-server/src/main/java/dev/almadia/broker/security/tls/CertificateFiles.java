// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import dev.almadia.broker.config.SecurityConfig;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.SafeText;
import dev.almadia.codec.tls.Identity;
import dev.almadia.codec.tls.Pem;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.PKIXCertPathBuilderResult;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * The content of a certificate directory, with the file names of a Kubernetes TLS secret. Each
 * exception has one line that names the file and the remedy.
 *
 * @param directory where the files are
 * @param cas the trusted CAs
 * @param chain the certificate, followed by intermediate CAs
 * @param key the certificate's private key
 */
public record CertificateFiles(
    Path directory, List<X509Certificate> cas, List<X509Certificate> chain, PrivateKey key) {
  public static final String CA = "ca.crt";
  public static final String CERTIFICATE = "tls.crt";
  public static final String KEY = "tls.key";

  /** Reads the files, and checks that the key belongs to the certificate. */
  public static CertificateFiles read(Path directory) throws CertificateException {
    if (!Files.isDirectory(directory)) {
      throw new CertificateException(
          directory + " is not a directory; 'almadia certs init' writes one for each broker");
    }
    try {
      List<X509Certificate> cas = Pem.certificates(directory.resolve(CA));
      Identity own = Identity.read(directory.resolve(CERTIFICATE), directory.resolve(KEY), cas);
      if (OpenSsl.isAvailable()) {
        own.checkKeyType(directory.resolve(CERTIFICATE));
      }
      return new CertificateFiles(directory, cas, own.chain(), own.key());
    } catch (IOException e) {
      throw new CertificateException(e.getMessage(), e);
    }
  }

  /** The principal, fingerprint and expiry time of the certificate. */
  public Caller owner() throws CertificateException {
    Decision<Caller> owner = CertificateNames.callerOf(chain.get(0));
    if (owner.isRefused()) {
      throw new CertificateException(certificateFile() + ": " + owner.error().message());
    }
    return owner.value();
  }

  /**
   * Checks the files as a broker does at its start, if they are meant for one, and otherwise as a
   * client's. Only a broker's settings can tell whether the name is that of a broker.
   *
   * @param host the broker's internal host; null to take one that the certificate names
   */
  public void check(Instant now, @Nullable String host) throws CertificateException {
    Instant unusedExpiry = verify(now);
    List<String> hosts = host == null ? CertificateNames.hostsOf(chain.get(0)) : List.of(host);
    Identity own = new Identity(chain, key);
    try {
      boolean hasBrokerName = owner().principal().startsWith(SecurityConfig.BROKER_PREFIX);
      if (hasBrokerName || host != null || (own.isForServers() && !hosts.isEmpty())) {
        TlsContexts _ =
            contextsAsBroker(hosts.isEmpty() ? "localhost" : hosts.get(0).replace('*', 'a'), "");
      } else {
        own.checkClientUsage(certificateFile());
      }
    } catch (IOException e) {
      throw new CertificateException(e.getMessage(), e);
    }
  }

  /** The contexts of a broker with this internal host, if it can connect to itself with them. */
  TlsContexts contextsAsBroker(String host, String remedy) throws CertificateException {
    try {
      TlsContexts contexts =
          TlsContexts.of(this, OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK);
      contexts.checkHandshake(host);
      return contexts;
    } catch (SSLException | IllegalArgumentException e) {
      throw new CertificateException(
          "other brokers would refuse "
              + certificateFile()
              + ": "
              + HandshakeCheck.reasonOf(e)
              + remedy,
          e);
    }
  }

  /** Checks dates and signatures, and returns when the first of the signing CAs expires. */
  public Instant verify(Instant now) throws CertificateException {
    checkDates(chain.get(0), certificateFile().toString(), now);
    // The JDK ignores the dates of a trusted CA, but other clients check them.
    List<X509Certificate> unexpired = cas.stream().filter(ca -> expiryOf(ca).isAfter(now)).toList();
    List<X509Certificate> issuers = issuersOf(chain, unexpired, now);
    if (!issuers.isEmpty()) {
      return Collections.min(issuers.stream().map(CertificateFiles::expiryOf).toList());
    }
    for (X509Certificate intermediate : chain) {
      checkDates(intermediate, "an intermediate CA in " + certificateFile(), now);
    }
    for (X509Certificate ca : issuersOf(chain, cas, now)) {
      checkDates(ca, "the CA in " + directory.resolve(CA), now);
    }
    throw new CertificateException(
        certificateFile()
            + " is signed by "
            + SafeText.of(chain.get(chain.size() - 1).getIssuerX500Principal().getName())
            + ", which is not in ca.crt ("
            + caNames()
            + "); add that CA to ca.crt, or append the intermediate CAs to tls.crt");
  }

  private static void checkDates(X509Certificate certificate, String what, Instant now)
      throws CertificateException {
    Instant start = certificate.getNotBefore().toInstant();
    if (now.isBefore(start)) {
      throw new CertificateException(
          what
              + " is not valid before "
              + start
              + ", and this machine's clock says "
              + now.truncatedTo(ChronoUnit.SECONDS)
              + "; correct the clock that is wrong");
    }
    if (now.isAfter(expiryOf(certificate))) {
      throw new CertificateException(
          what + " expired at " + expiryOf(certificate) + "; renew it (see 'almadia certs')");
    }
  }

  private static Instant expiryOf(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant();
  }

  /** Whether one of the CAs signed a peer's chain, which was valid at the given time. */
  boolean trusts(List<X509Certificate> peerChain, Instant time) {
    return !issuersOf(peerChain, cas, time).isEmpty();
  }

  /** The CAs on a valid path from the chain to a trusted CA; empty if there is no such path. */
  private static List<X509Certificate> issuersOf(
      List<X509Certificate> chain, List<X509Certificate> trusted, Instant time) {
    X509CertSelector target = new X509CertSelector();
    target.setCertificate(chain.get(0));
    Set<TrustAnchor> anchors =
        trusted.stream().map(ca -> new TrustAnchor(ca, null)).collect(Collectors.toSet());
    try {
      PKIXBuilderParameters parameters = new PKIXBuilderParameters(anchors, target);
      parameters.setDate(Date.from(time));
      parameters.setRevocationEnabled(false);
      parameters.addCertStore(
          CertStore.getInstance("Collection", new CollectionCertStoreParameters(chain)));
      var path = (PKIXCertPathBuilderResult) CertPathBuilder.getInstance("PKIX").build(parameters);
      return Stream.concat(
              path.getCertPath().getCertificates().stream()
                  .skip(1)
                  .map(X509Certificate.class::cast),
              Stream.of(path.getTrustAnchor().getTrustedCert()))
          .toList();
    } catch (GeneralSecurityException e) {
      return List.of();
    }
  }

  String caNames() {
    return SafeText.of(
        cas.stream()
            .map(ca -> ca.getSubjectX500Principal().getName())
            .collect(Collectors.joining("; ")));
  }

  Path certificateFile() {
    return directory.resolve(CERTIFICATE);
  }

  /** Leaves out the key. */
  @Override
  public String toString() {
    return directory.toString();
  }
}
