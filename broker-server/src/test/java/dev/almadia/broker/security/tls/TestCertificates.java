// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/** A CA for tests, which also issues certificates that are wrong. */
public final class TestCertificates {
  private static final AtomicLong SERIALS = new AtomicLong();

  private final Path folder;
  private final Issued ca;

  /** The intermediate CAs below the root, as PEM. */
  private final String chain;

  private final String root;

  private record Issued(PrivateKey key, X509Certificate certificate) {}

  /** Creates a root CA that writes below this folder. */
  public TestCertificates(Path folder) {
    this.folder = folder;
    ca = request().subject("CN=Test CA " + SERIALS.incrementAndGet()).days(-10, 3650).sign(true);
    chain = "";
    root = pem(ca.certificate());
  }

  private TestCertificates(TestCertificates parent, int days) {
    folder = parent.folder;
    ca = parent.request().subject("CN=Intermediate").days(-10, days).sign(true);
    chain = pem(ca.certificate()) + parent.chain;
    root = parent.root;
  }

  /** A CA below this one. */
  public TestCertificates intermediate(int days) {
    return new TestCertificates(this, days);
  }

  /** The root CA as PEM. */
  public String root() {
    return root;
  }

  /** A certificate with these URIs, valid for a year on loopback. */
  public Request request(String... uris) {
    return new Request(List.of(uris));
  }

  public Request requestBroker(int id) {
    return request("spiffe://almadia/broker/" + id);
  }

  public Request requestClient(String name) {
    return request("spiffe://almadia/client/" + name);
  }

  public ChannelCredentials broker(int id) {
    return credentials(requestBroker(id).write());
  }

  public ChannelCredentials client(String name) {
    return credentials(requestClient(name).write());
  }

  /** TLS without a client certificate. */
  public ChannelCredentials anonymous() {
    return unchecked(() -> trusting().build());
  }

  /** Trusts this CA, and presents the certificate in the directory. */
  public ChannelCredentials credentials(Path directory) {
    return unchecked(() ->
        trusting()
            .keyManager(
                directory.resolve("tls.crt").toFile(), directory.resolve("tls.key").toFile())
            .build());
  }

  private TlsChannelCredentials.Builder trusting() throws IOException {
    return TlsChannelCredentials.newBuilder()
        .trustManager(new ByteArrayInputStream(root.getBytes(StandardCharsets.US_ASCII)));
  }

  /** The fingerprint of the certificate in a directory. */
  public static String fingerprint(Path directory) {
    return unchecked(() -> CertificateFiles.read(directory).owner().credentialId());
  }

  /** A certificate to be issued. Each write issues another one for the same key. */
  public final class Request {
    private final List<String> uris;
    private String subject = "CN=test";
    private List<String> hosts = List.of("localhost", "127.0.0.1");
    private KeyPair keys;
    private Instant from;
    private Instant until;
    private String algorithm = "EC";
    private KeyPurposeId[] usages = {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};

    private Request(List<String> uris) {
      this.uris = uris;
      days(-1, 365);
    }

    public Request subject(String name) {
      subject = name;
      return this;
    }

    public Request hosts(String... names) {
      hosts = List.of(names);
      return this;
    }

    /** Valid between these days from now. */
    public Request days(int first, int last) {
      from = Instant.now().plus(Duration.ofDays(first));
      return until(Instant.now().plus(Duration.ofDays(last)));
    }

    public Request until(Instant expiry) {
      until = expiry;
      return this;
    }

    public Request rsa() {
      algorithm = "RSA";
      return this;
    }

    public Request keys(KeyPair pair) {
      keys = pair;
      return this;
    }

    public Request serverOnly() {
      usages = new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth};
      return this;
    }

    /** Writes ca.crt, tls.crt and tls.key to a new directory. */
    public Path write() {
      return write(folder.resolve("certs-" + SERIALS.incrementAndGet()));
    }

    /** Writes tls.crt and tls.key, and ca.crt if it is missing. */
    public Path write(Path directory) {
      Issued issued = sign(false);
      return unchecked(() -> {
        if (!Files.exists(Files.createDirectories(directory).resolve("ca.crt"))) {
          Files.writeString(directory.resolve("ca.crt"), root);
        }
        Files.writeString(directory.resolve("tls.crt"), pem(issued.certificate()) + chain);
        Files.writeString(
            directory.resolve("tls.key"), pem("PRIVATE KEY", issued.key().getEncoded()));
        return directory;
      });
    }

    private Issued sign(boolean isCa) {
      return unchecked(() -> {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(algorithm.equals("EC") ? 256 : 2048);
        keys = keys == null ? generator.generateKeyPair() : keys;
        X500Principal name = new X500Principal(subject);
        var builder =
            new JcaX509v3CertificateBuilder(
                ca == null ? name : ca.certificate().getSubjectX500Principal(),
                BigInteger.valueOf(SERIALS.incrementAndGet()),
                Date.from(from),
                Date.from(until),
                name,
                keys.getPublic());
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(isCa));
        if (!isCa) {
          builder.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(usages));
          builder.addExtension(Extension.subjectAlternativeName, subject.isEmpty(), names());
        }
        var signer =
            new JcaContentSignerBuilder("SHA256withECDSA")
                .build(ca == null ? keys.getPrivate() : ca.key());
        return new Issued(
            keys.getPrivate(),
            new JcaX509CertificateConverter().getCertificate(builder.build(signer)));
      });
    }

    private GeneralNames names() {
      return new GeneralNames(
          Stream.concat(
                  uris.stream()
                      .map(uri -> new GeneralName(GeneralName.uniformResourceIdentifier, uri)),
                  hosts.stream()
                      .map(host ->
                          new GeneralName(
                              IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName,
                              host)))
              .toArray(GeneralName[]::new));
    }
  }

  private static String pem(X509Certificate certificate) {
    return pem("CERTIFICATE", unchecked(certificate::getEncoded));
  }

  static String pem(String type, byte[] content) {
    return "-----BEGIN %s-----\n%s\n-----END %1$s-----\n"
        .formatted(type, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content));
  }

  private static <T> T unchecked(Callable<T> work) {
    try {
      return work.call();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }
}
