// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Creates each broker's resources, with the best isolation that this machine supports. */
final class BrokerHosts {
  private final SiteSpec spec;
  private final CleanupLog cleanupLog;
  private final FaultLibrary library;
  private final Optional<String> volumeMissing = Volume.missing();
  private final Path scratch;

  BrokerHosts(SiteSpec spec, CleanupLog cleanupLog) throws IOException {
    this.spec = spec;
    this.cleanupLog = cleanupLog;
    Files.createDirectories(spec.directory());
    scratch = spec.directory().resolve("chaos-" + cleanupLog.name());
    cleanupLog.note(new HostResource(HostResource.Kind.FILES, scratch.toString()));
    Files.createDirectory(scratch);
    library = FaultLibrary.compile(scratch);
  }

  /** A directory that is removed with the site. */
  Path scratch() {
    return scratch;
  }

  /** Makes the directory of the object store or of the source cluster. */
  Path makeDirectory(String name) throws IOException {
    Path place = spec.directory().resolve(name);
    claim(place);
    return Files.createDirectory(place);
  }

  private void claim(Path path) {
    if (Files.exists(path)) {
      throw new SiteException(path + " exists; choose another directory, or remove it");
    }
    if (!spec.keepData()) {
      cleanupLog.note(new HostResource(HostResource.Kind.FILES, path.toString()));
    }
  }

  BrokerHost make(int broker) throws IOException {
    Path place = spec.directory().resolve("broker-" + broker);
    Path image = spec.directory().resolve("broker-" + broker + ".disk");
    claim(place);
    claim(image);
    Files.createDirectory(place);
    Volume volume = volumeMissing.isPresent() ? null : Volume.create(cleanupLog, image, place);
    Path data = Files.createDirectory(place.resolve("data"));
    FaultPage page = FaultPage.create(scratch.resolve("page-" + broker));
    Optional<ControlGroup> group =
        ControlGroup.create(cleanupLog, "almadia-chaos-" + cleanupLog.name() + "-" + broker);
    return new BrokerHost(
        new ServerProcess(
            "broker " + broker, spec.directory().resolve("broker-" + broker + ".log")),
        new LocalDisk(data, page, library.missing(), volume, volumeMissing),
        new LocalMachine(page, library.missing(), group),
        group.map(ControlGroup::entry).orElse(List.of()),
        library.environment(page, data));
  }
}
