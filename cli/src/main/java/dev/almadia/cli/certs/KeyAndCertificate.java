// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.certs;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/** An ECDSA P-256 key with its certificate. */
record KeyAndCertificate(PrivateKey key, X509Certificate certificate) {
  /** Certificates are valid from this long ago, because clocks differ. */
  static final Duration BACKDATED = Duration.ofDays(1);

  static final Duration CA_VALID = Duration.ofDays(3_650);
  private static final int SERIAL_BITS = 127;
  private static final SecureRandom RANDOM = new SecureRandom();

  /**
   * Creates a CA. Its name is unique, because TLS clients select their certificate by the CA's
   * name.
   */
  static KeyAndCertificate newCa() throws IOException, GeneralSecurityException {
    KeyPair keys = newKeys();
    X500Principal name =
        new X500Principal("CN=Almadia CA " + HexFormat.of().toHexDigits(RANDOM.nextInt()));
    X509v3CertificateBuilder builder =
        builder(name, name, keys.getPublic(), CA_VALID)
            .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
            .addExtension(
                Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
    return new KeyAndCertificate(keys.getPrivate(), sign(builder, keys.getPrivate()));
  }

  /** Issues a certificate as this CA. Without hosts, it cannot serve connections. */
  KeyAndCertificate issue(String commonName, String uri, List<String> hosts, Duration valid)
      throws IOException, GeneralSecurityException {
    List<GeneralName> names = new ArrayList<>();
    names.add(new GeneralName(GeneralName.uniformResourceIdentifier, uri));
    for (String host : hosts) {
      names.add(
          new GeneralName(
              IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName, host));
    }
    KeyPurposeId[] usages =
        hosts.isEmpty()
            ? new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth}
            : new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth, KeyPurposeId.id_kp_serverAuth};
    KeyPair keys = newKeys();
    X509v3CertificateBuilder builder =
        builder(
                certificate.getSubjectX500Principal(),
                new X500Principal("CN=" + commonName),
                keys.getPublic(),
                valid)
            .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
            .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
            .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(usages))
            .addExtension(
                Extension.subjectAlternativeName,
                false,
                new GeneralNames(names.toArray(GeneralName[]::new)))
            .addExtension(
                Extension.authorityKeyIdentifier,
                false,
                new JcaX509ExtensionUtils()
                    .createAuthorityKeyIdentifier(certificate.getPublicKey()));
    return new KeyAndCertificate(keys.getPrivate(), sign(builder, key));
  }

  private static KeyPair newKeys() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    return generator.generateKeyPair();
  }

  private static X509v3CertificateBuilder builder(
      X500Principal issuer, X500Principal subject, PublicKey key, Duration valid)
      throws IOException, GeneralSecurityException {
    Instant now = Instant.now();
    return new JcaX509v3CertificateBuilder(
            issuer,
            new BigInteger(SERIAL_BITS, RANDOM),
            Date.from(now.minus(BACKDATED)),
            Date.from(now.plus(valid)),
            subject,
            key)
        .addExtension(
            Extension.subjectKeyIdentifier,
            false,
            new JcaX509ExtensionUtils().createSubjectKeyIdentifier(key));
  }

  private static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey caKey)
      throws GeneralSecurityException {
    String algorithm = caKey.getAlgorithm().equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA";
    try {
      return new JcaX509CertificateConverter()
          .getCertificate(builder.build(new JcaContentSignerBuilder(algorithm).build(caKey)));
    } catch (OperatorCreationException e) {
      throw new GeneralSecurityException("cannot sign with the CA's key", e);
    }
  }

  /** Leaves out the key. */
  @Override
  public String toString() {
    return certificate.getSubjectX500Principal().getName();
  }
}
