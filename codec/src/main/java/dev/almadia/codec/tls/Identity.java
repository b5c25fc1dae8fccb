// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPublicKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * A certificate with its key and its intermediate CAs. Brokers and clients read theirs the same
 * way. Each IOException has one line that names the file and the remedy.
 *
 * @param chain the certificate, and then each issuer in turn
 */
public record Identity(List<X509Certificate> chain, PrivateKey key) {
  private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
  private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
  private static final String ANY_USAGE = "2.5.29.37.0";

  /**
   * Reads the files. The certificates may be in any order.
   *
   * @param cas the trusted CAs. Intermediate ones among them complete the chain, because a peer may
   *     trust only the root
   */
  public static Identity read(Path certificateFile, Path keyFile, List<X509Certificate> cas)
      throws IOException {
    List<X509Certificate> all = Pem.certificates(certificateFile);
    IOException mismatch = null;
    for (X509Certificate certificate : all) {
      try {
        return new Identity(chainOf(certificate, all, cas), Pem.key(keyFile, certificate));
      } catch (IOException e) {
        mismatch = mismatch == null ? e : mismatch;
      }
    }
    throw Objects.requireNonNull(mismatch);
  }

  private static List<X509Certificate> chainOf(
      X509Certificate own, List<X509Certificate> given, List<X509Certificate> cas) {
    List<X509Certificate> issuers = new ArrayList<>(given);
    cas.stream().filter(ca -> !isIssuedBy(ca, ca)).forEach(issuers::add);
    List<X509Certificate> chain = new ArrayList<>();
    for (X509Certificate next = own; next != null; ) {
      X509Certificate last = next;
      chain.add(last);
      next =
          issuers.stream()
              .filter(issuer -> !chain.contains(issuer) && isIssuedBy(last, issuer))
              .findFirst()
              .orElse(null);
    }
    return List.copyOf(chain);
  }

  private static boolean isIssuedBy(X509Certificate certificate, X509Certificate issuer) {
    if (!certificate.getIssuerX500Principal().equals(issuer.getSubjectX500Principal())) {
      return false;
    }
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  public X509Certificate certificate() {
    return chain.get(0);
  }

  /** Refuses a key that BoringSSL does not sign with. Its handshake would fail without a cause. */
  public void checkKeyType(Path file) throws IOException {
    PublicKey type = certificate().getPublicKey();
    int bits =
        type instanceof ECPublicKey ec ? ec.getParams().getCurve().getField().getFieldSize() : 0;
    if (bits != 256 && bits != 384 && !type.getAlgorithm().equals("RSA")) {
      String name =
          type instanceof EdECPublicKey edwards
              ? edwards.getParams().getName()
              : bits > 0 ? "ECDSA P-" + bits : type.getAlgorithm();
      throw new IOException(
          "'"
              + file
              + "' has a key of type "
              + name
              + "; get a certificate for RSA, or for ECDSA with the curve P-256 or P-384");
    }
  }

  /** Refuses a certificate that may not be used by a client. */
  public void checkClientUsage(Path file) throws IOException {
    List<String> usages = usages();
    if (!usages.isEmpty() && !usages.contains(CLIENT_AUTH) && !usages.contains(ANY_USAGE)) {
      throw new IOException(
          "'" + file + "' lacks the extended key usage clientAuth; get a certificate that has it");
    }
  }

  /** Whether the certificate says that it is for a server. */
  public boolean isForServers() throws IOException {
    return usages().contains(SERVER_AUTH);
  }

  private List<String> usages() throws IOException {
    try {
      return Objects.requireNonNullElse(certificate().getExtendedKeyUsage(), List.of());
    } catch (CertificateParsingException e) {
      throw new IOException("a certificate has a damaged extended key usage", e);
    }
  }

  /** Leaves out the key. */
  @Override
  public String toString() {
    return certificate().getSubjectX500Principal().getName();
  }
}
