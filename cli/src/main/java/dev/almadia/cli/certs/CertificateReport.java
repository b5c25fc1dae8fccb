// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.certs;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.security.tls.CertificateFiles;
import dev.almadia.broker.security.tls.CertificateNames;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.text.Table;
import dev.almadia.codec.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Lists certificates, and checks their directories as a broker does. */
final class CertificateReport {
  private final Instant now = Instant.now();
  private final Table table =
      new Table("DIRECTORY", "NAME", "HOSTS", "DAYS LEFT", "FINGERPRINT")
          .withOptional("FINGERPRINT");
  private final JsonArray certificates = new JsonArray();
  private final List<String> problems = new ArrayList<>();
  private final Map<X509Certificate, Path> cas = new LinkedHashMap<>();

  private CertificateReport() {}

  /**
   * Prints the directories' certificates and CAs, and returns the exit code.
   *
   * @param host checks them as those of a broker with this internal host; null if unknown
   */
  static int print(
      List<Path> directories, @Nullable String host, Console console, GlobalOptions.Format format) {
    CertificateReport report = new CertificateReport();
    directories.forEach(directory -> report.addDirectory(directory, host));
    report.cas.forEach((ca, directory) -> report.add("ca", directory, ca));
    JsonObject tree = new JsonObject();
    tree.add("certificates", report.certificates);
    tree.add("problems", arrayOf(report.problems));
    new Output(console, format)
        .tree(tree, columns -> report.render(directories.size() == 1, columns));
    report.problems.forEach(problem -> console.say("almadia: " + problem));
    return report.problems.isEmpty() ? ExitCode.OK : ExitCode.FAILED;
  }

  /** A single directory always shows its fingerprint. */
  private String render(boolean isSingle, int columns) {
    return table.render(isSingle ? Integer.MAX_VALUE : columns);
  }

  private void addDirectory(Path directory, @Nullable String host) {
    Path certificate = directory.resolve(CertificateFiles.CERTIFICATE);
    try {
      if (Files.exists(certificate)) {
        List<X509Certificate> all = Pem.certificates(certificate);
        add(
            "certificate",
            directory,
            all.stream()
                .filter(one -> one.getBasicConstraints() < 0)
                .findFirst()
                .orElse(all.get(0)));
      }
      Pem.certificates(directory.resolve(CertificateFiles.CA))
          .forEach(ca -> cas.putIfAbsent(ca, directory));
      if (Files.exists(certificate) || Files.exists(directory.resolve(CertificateFiles.KEY))) {
        CertificateFiles.read(directory).check(now, host);
      }
    } catch (IOException | CertificateException e) {
      problems.add(String.valueOf(e.getMessage()));
    }
  }

  private void add(String kind, Path directory, X509Certificate certificate) {
    boolean isCa = kind.equals("ca");
    Decision<Caller> owner = CertificateNames.callerOf(certificate);
    String name =
        isCa || owner.isRefused()
            ? SafeText.of(certificate.getSubjectX500Principal().getName())
            : owner.value().principal();
    Instant expiry = certificate.getNotAfter().toInstant();
    long daysLeft =
        Math.floorDiv(Duration.between(now, expiry).toSeconds(), TimeUnit.DAYS.toSeconds(1));
    try {
      List<String> hosts =
          CertificateNames.hostsOf(certificate).stream().map(SafeText::of).toList();
      String fingerprint = CertificateNames.fingerprintOf(certificate);
      table.row(
          isCa ? "(CA)" : directory,
          name,
          hosts.isEmpty() ? "-" : String.join(" ", hosts),
          daysLeft,
          fingerprint);
      JsonObject item = new JsonObject();
      item.addProperty("kind", kind);
      item.addProperty("directory", directory.toString());
      item.addProperty("name", name);
      item.add("hosts", arrayOf(hosts));
      item.addProperty("expireTime", expiry.toString());
      item.addProperty("daysLeft", daysLeft);
      item.addProperty("fingerprint", fingerprint);
      certificates.add(item);
    } catch (CertificateException e) {
      problems.add("'" + directory + "' has a damaged certificate: " + e.getMessage());
    }
  }

  private static JsonArray arrayOf(List<String> texts) {
    JsonArray array = new JsonArray();
    texts.forEach(array::add);
    return array;
  }
}
