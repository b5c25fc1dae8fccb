// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Creates each broker's resources, with the best isolation that this machine supports.
 */
final class Seats {
  private final SiteSpec spec;
  private final Ledger ledger;
  private final FaultLibrary library;
  private final Optional<String> volumeMissing = Volume.missing();
  private final Path scratch;

  Seats(SiteSpec spec, Ledger ledger) throws IOException {
    this.spec = spec;
    this.ledger = ledger;
    Files.createDirectories(spec.directory());
    scratch = spec.directory().resolve("chaos-" + ledger.name());
    ledger.note(new Trace(Trace.Kind.FILES, scratch.toString()));
    Files.createDirectory(scratch);
    library = FaultLibrary.compile(scratch);
  }

  Seat make(int broker) throws IOException {
    Path place = spec.directory().resolve("broker-" + broker);
    Path image = spec.directory().resolve("broker-" + broker + ".disk");
    for (Path path : List.of(place, image)) {
      if (Files.exists(path)) {
        throw new SiteException(path + " exists; choose another directory, or remove it");
      }
      if (!spec.keepData()) {
        ledger.note(new Trace(Trace.Kind.FILES, path.toString()));
      }
    }
    Files.createDirectory(place);
    Volume volume = volumeMissing.isPresent() ? null : Volume.create(ledger, image, place);
    Path data = Files.createDirectory(place.resolve("data"));
    FaultPage page = FaultPage.create(scratch.resolve("page-" + broker));
    Optional<ControlGroup> group =
        ControlGroup.create(ledger, "almadia-chaos-" + ledger.name() + "-" + broker);
    return new Seat(
        new BrokerProcess(broker, spec.directory().resolve("broker-" + broker + ".log")),
        new LocalDisk(data, page, library.missing(), volume, volumeMissing),
        new LocalMachine(page, library.missing(), group),
        group.map(ControlGroup::entry).orElse(List.of()),
        library.environment(page, data));
  }
}
