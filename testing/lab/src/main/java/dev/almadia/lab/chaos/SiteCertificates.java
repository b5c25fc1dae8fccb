// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import dev.almadia.chaos.site.Certificates;
import dev.almadia.cli.certs.CertificateAuthority;
import java.nio.file.Path;
import java.util.List;

/** Makes a site's certificates as {@code almadia certs} does. */
final class SiteCertificates implements Certificates {
  private final Path directory;
  private final CertificateAuthority authority;
  private int replacementSteps;

  SiteCertificates(Path directory) {
    this.directory = directory;
    authority = CertificateAuthority.create(directory);
    authority.issueClient(ADMIN, CertificateAuthority.VALID_DEFAULT);
    authority.issueClient(WORKLOAD, CertificateAuthority.VALID_DEFAULT);
  }

  @Override
  public synchronized Path issueBroker(int broker, List<String> hosts) {
    return authority.issueBroker(broker, hosts, CertificateAuthority.VALID_DEFAULT);
  }

  @Override
  public Path client(String name) {
    return directory.resolve(name);
  }

  @Override
  public synchronized void renew() {
    authority.issued().forEach(target -> authority.renew(target, null));
  }

  @Override
  public synchronized void advanceReplacement() {
    switch (replacementSteps++ % REPLACEMENT_STEPS) {
      case 0 -> authority.beginReplacement();
      case 1 -> authority.switchToNewCa();
      default -> authority.finishReplacement();
    }
  }
}
