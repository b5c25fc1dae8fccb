// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.certs;

import dev.almadia.broker.config.SecurityConfig;
import dev.almadia.broker.metadata.core.access.Principals;
import dev.almadia.broker.security.tls.CertificateFiles;
import dev.almadia.broker.security.tls.CertificateNames;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.codec.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;
import org.jspecify.annotations.Nullable;

/**
 * A certificate authority in a directory. Failures are {@link CliException}s.
 *
 * <pre>
 * ca/ca.crt    the trusted CAs: two while one replaces the other
 * ca/ca.key    the key of the CA that signs
 * ca/next.key  the key of a new CA that does not sign yet
 * NAME/        ca.crt, tls.crt and tls.key of a broker or client
 * </pre>
 */
public final class CertificateAuthority {
  /** The usual lifetime of a certificate. */
  public static final Duration VALID_DEFAULT = Duration.ofDays(365);

  /** Commands on the broker's machine and port forwardings use these. */
  private static final List<String> LOOPBACK = List.of("localhost", "127.0.0.1");

  private static final Pattern CLIENT_NAME =
      Pattern.compile("(?i)(?!(ca|broker-all|broker-\\d+)$)[a-z0-9][\\w.-]{0,63}");

  private final Path directory;
  private final Path trustedFile;
  private final Path keyFile;
  private final Path nextKeyFile;

  private interface Work {
    void run() throws IOException, GeneralSecurityException;
  }

  private CertificateAuthority(Path directory) {
    this.directory = directory;
    trustedFile = directory.resolve("ca").resolve(CertificateFiles.CA);
    keyFile = trustedFile.resolveSibling("ca.key");
    nextKeyFile = trustedFile.resolveSibling("next.key");
  }

  /** Creates a CA, and refuses to overwrite one or its certificates. */
  public static CertificateAuthority create(Path directory) {
    CertificateAuthority authority = new CertificateAuthority(directory);
    if (Files.exists(authority.trustedFile) || !issuedIn(directory).isEmpty()) {
      throw new CliException(
          ExitCode.PRECONDITION,
          "'"
              + directory
              + "' already has certificates; add one with 'almadia certs issue', or choose another --dir");
    }
    authority.run(() -> authority.addCa(authority.keyFile, List.of()));
    return authority;
  }

  public static CertificateAuthority open(Path directory) {
    CertificateAuthority authority = new CertificateAuthority(directory);
    if (!Files.exists(authority.keyFile)) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "'"
              + authority.keyFile
              + "' does not exist; name the directory with --dir, or run 'almadia certs init'");
    }
    return authority;
  }

  /** Writes a broker's directory, and returns it. The certificate is also valid for loopback. */
  public Path issueBroker(int brokerId, List<String> hosts, Duration valid) {
    return issueBroker(new BrokerHosts(String.valueOf(brokerId), hosts), valid);
  }

  Path issueBroker(BrokerHosts broker, Duration valid) {
    Path target = directory.resolve("broker-" + broker.id());
    List<String> all =
        Stream.concat(broker.hosts().stream(), LOOPBACK.stream()).distinct().toList();
    run(() -> issue(target, SecurityConfig.BROKER_PREFIX + broker.id(), all, valid));
    return target;
  }

  /** Writes a client's directory, and returns it. */
  public Path issueClient(String name, Duration valid) {
    if (!CLIENT_NAME.matcher(name).matches()) {
      throw CliException.usage(
          "'"
              + name
              + "' is not a client name: use up to 64 letters, digits, dots, hyphens and underscores, but not ca or broker-N");
    }
    Path target = directory.resolve(name);
    run(() -> issue(target, Principals.normalize(name), List.of(), valid));
    return target;
  }

  /** The directories of all brokers and clients. */
  public List<Path> issued() {
    return issuedIn(directory);
  }

  static List<Path> issuedIn(Path directory) {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> children = Files.list(directory)) {
      return children
          .filter(child -> Files.exists(child.resolve(CertificateFiles.CERTIFICATE)))
          .sorted()
          .toList();
    } catch (IOException e) {
      throw new CliException(ExitCode.FAILED, "cannot read '" + directory + "': " + Errors.why(e));
    }
  }

  /**
   * Replaces the key and the certificate in one of the {@link #issued} directories, with the same
   * names.
   *
   * @param valid null to keep the lifetime
   */
  public void renew(Path target, @Nullable Duration valid) {
    run(() -> {
      X509Certificate old = certificateIn(target);
      if (Pem.certificates(trustedFile).stream().noneMatch(ca -> hasSigned(ca, old))) {
        throw new CliException(
            ExitCode.PRECONDITION,
            "another CA signed '"
                + target
                + "'; move it away, or replace it with 'almadia certs issue'");
      }
      Duration lifetime =
          Duration.between(old.getNotBefore().toInstant(), old.getNotAfter().toInstant())
              .minus(KeyAndCertificate.BACKDATED);
      issue(
          target,
          CertificateNames.callerOf(old).value().principal(),
          CertificateNames.hostsOf(old),
          valid == null ? lifetime : valid);
    });
  }

  /**
   * Step 1 of a replacement: creates a new CA and adds it to each ca.crt. Each step may be
   * repeated.
   */
  public void beginReplacement() {
    run(() -> {
      List<X509Certificate> trusted = Pem.certificates(trustedFile);
      if (trusted.size() == 1) {
        addCa(nextKeyFile, trusted);
      } else if (!Files.exists(nextKeyFile)) {
        throw outOfOrder("finish");
      }
      trustEverywhere(Pem.certificates(trustedFile));
    });
  }

  /** Step 2: renews all certificates with the new CA, and deletes the old CA's key. */
  public void switchToNewCa() {
    run(() -> {
      if (Pem.certificates(trustedFile).size() == 1) {
        throw outOfOrder("begin");
      }
      if (Files.exists(nextKeyFile)) {
        Files.move(nextKeyFile, keyFile, StandardCopyOption.ATOMIC_MOVE);
      }
      issued().forEach(target -> renew(target, null));
    });
  }

  /** Step 3: removes the old CA from each ca.crt. */
  public void finishReplacement() {
    run(() -> {
      X509Certificate ca = signer().certificate();
      boolean isSwitched = !Files.exists(nextKeyFile);
      for (Path target : issued()) {
        isSwitched &= hasSigned(ca, certificateIn(target));
      }
      if (!isSwitched) {
        throw outOfOrder("switch");
      }
      trustEverywhere(List.of(ca));
    });
  }

  private static CliException outOfOrder(String step) {
    return new CliException(
        ExitCode.PRECONDITION, "run 'almadia certs replace-ca " + step + "' first");
  }

  private static boolean hasSigned(X509Certificate ca, X509Certificate certificate) {
    try {
      certificate.verify(ca.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  private static X509Certificate certificateIn(Path target) throws IOException {
    return Pem.certificates(target.resolve(CertificateFiles.CERTIFICATE)).get(0);
  }

  private void addCa(Path file, List<X509Certificate> trusted)
      throws IOException, GeneralSecurityException {
    KeyAndCertificate ca = KeyAndCertificate.newCa();
    writeKey(file, ca.key());
    writeCertificates(
        trustedFile, Stream.concat(trusted.stream(), Stream.of(ca.certificate())).toList());
  }

  private void trustEverywhere(List<X509Certificate> trusted)
      throws IOException, GeneralSecurityException {
    writeCertificates(trustedFile, trusted);
    for (Path target : issued()) {
      writeCertificates(target.resolve(CertificateFiles.CA), trusted);
    }
  }

  private KeyAndCertificate signer() throws IOException {
    List<X509Certificate> trusted = Pem.certificates(trustedFile);
    X509Certificate ca = trusted.get(Files.exists(nextKeyFile) ? 0 : trusted.size() - 1);
    return new KeyAndCertificate(Pem.key(keyFile, ca), ca);
  }

  private void issue(Path target, String uri, List<String> hosts, Duration valid)
      throws IOException, GeneralSecurityException {
    KeyAndCertificate issued =
        signer().issue(String.valueOf(target.getFileName()), uri, hosts, valid);
    writeCertificates(target.resolve(CertificateFiles.CA), Pem.certificates(trustedFile));
    writeKey(target.resolve(CertificateFiles.KEY), issued.key());
    writeCertificates(target.resolve(CertificateFiles.CERTIFICATE), List.of(issued.certificate()));
  }

  private static void writeKey(Path file, PrivateKey key) throws IOException {
    write(file, List.of(new PemObject("PRIVATE KEY", key.getEncoded())), "rw-------");
  }

  private static void writeCertificates(Path file, List<X509Certificate> certificates)
      throws IOException, GeneralSecurityException {
    List<PemObject> blocks = new ArrayList<>();
    for (X509Certificate certificate : certificates) {
      blocks.add(new PemObject("CERTIFICATE", certificate.getEncoded()));
    }
    write(file, blocks, "rw-r--r--");
  }

  /** Replaces a file by renaming, because a broker may be reading it. */
  private static void write(Path file, List<PemObject> blocks, String permissions)
      throws IOException {
    Path parent =
        Files.createDirectories(
            Objects.requireNonNull(file.getParent()),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    Path temporary =
        Files.createTempFile(
            parent,
            ".",
            ".tmp",
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions)));
    try {
      try (PemWriter writer =
          new PemWriter(Files.newBufferedWriter(temporary, StandardOpenOption.SYNC))) {
        for (PemObject block : blocks) {
          writer.writeObject(block);
        }
      }
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  private void run(Work work) {
    try {
      work.run();
    } catch (IOException | GeneralSecurityException e) {
      String why = e instanceof IOException failure ? Errors.why(failure) : e.getMessage();
      throw new CliException(
          ExitCode.FAILED, "cannot write certificates in '" + directory + "': " + why);
    }
  }
}
