// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A data directory, on a volume of its own where the machine allows it. */
final class LocalDisk implements Disk {
  private static final int SLOW_MICROS = 20_000;
  private static final int WRONG_READS_PER_MILLION = 20_000;
  private static final String ENTRY_FILES = "(store|journal|segments)/.*\\.(sst|payloads|segment)";

  /** EIO, the same number on all systems. */
  private static final int INPUT_OUTPUT_ERROR = 5;

  private final Path directory;
  private final FaultPage page;
  private final Optional<String> pageMissing;
  private final @Nullable Volume volume;
  private final Optional<String> volumeMissing;

  LocalDisk(
      Path directory,
      FaultPage page,
      Optional<String> pageMissing,
      @Nullable Volume volume,
      Optional<String> volumeMissing) {
    this.directory = directory;
    this.page = page;
    this.pageMissing = pageMissing;
    this.volume = volume;
    this.volumeMissing = volumeMissing;
  }

  @Override
  public Path directory() {
    return directory;
  }

  @Override
  public synchronized Map<Path, Long> files() {
    Map<Path, Long> sizes = new TreeMap<>();
    addFiles(directory.toFile(), sizes);
    return sizes;
  }

  /** Files come and go meanwhile. Unlike {@link Files#walk}, these calls do not fail then. */
  private static void addFiles(File place, Map<Path, Long> sizes) {
    if (place.isFile()) {
      sizes.put(place.toPath(), place.length());
      return;
    }
    for (File child : Objects.requireNonNullElse(place.listFiles(), new File[0])) {
      addFiles(child, sizes);
    }
  }

  @Override
  public Optional<String> missing(DiskFailureMode trouble) {
    return trouble == DiskFailureMode.FULL ? volumeMissing : pageMissing;
  }

  @Override
  public synchronized void begin(DiskFailureMode trouble) {
    missing(trouble)
        .ifPresent(reason -> {
          throw new IllegalStateException(trouble + " " + reason);
        });
    switch (trouble) {
      case FULL -> {
        try {
          volume().fill();
        } catch (IOException e) {
          throw new SiteException("cannot fill the disk of " + directory, e);
        }
      }
      case STALLED -> page.set(FaultPage.Harm.STALLED, 1);
      case HUNG -> page.set(FaultPage.Harm.STALLED, 2);
      case SLOW -> page.set(FaultPage.Harm.SLOW_MICROS, SLOW_MICROS);
      case SYNCS_FAIL -> {
        page.set(FaultPage.Harm.NOTING, 1);
        page.set(FaultPage.Harm.SYNC_ERROR, INPUT_OUTPUT_ERROR);
      }
      case READS_FAIL -> page.set(FaultPage.Harm.READ_ERROR, INPUT_OUTPUT_ERROR);
      case WRONG_READS -> page.set(FaultPage.Harm.WRONG_READS_PER_MILLION, WRONG_READS_PER_MILLION);
    }
  }

  private Volume volume() {
    if (volume == null) {
      throw new IllegalStateException(directory + " has no volume of its own");
    }
    return volume;
  }

  @Override
  public synchronized void heal() {
    page.set(FaultPage.Harm.STALLED, 0);
    page.set(FaultPage.Harm.SLOW_MICROS, 0);
    page.set(FaultPage.Harm.SYNC_ERROR, 0);
    page.set(FaultPage.Harm.READ_ERROR, 0);
    page.set(FaultPage.Harm.WRONG_READS_PER_MILLION, 0);
    if (volume != null) {
      try {
        volume.free();
      } catch (IOException e) {
        throw new SiteException("cannot free the disk of " + directory, e);
      }
    }
  }

  @Override
  public Optional<String> powerCutMissing() {
    return volumeMissing;
  }

  @Override
  public synchronized void cutPower() {
    try {
      volume().cutPower();
      LostPages.putBack(page.notes(), directory);
      page.set(FaultPage.Harm.NOTING, 0);
    } catch (IOException e) {
      throw new SiteException("cannot cut the power of " + directory, e);
    }
  }

  @Override
  public synchronized void empty() {
    if (!new HostResource(HostResource.Kind.FILES, directory.toString()).remove()) {
      throw new SiteException("cannot empty " + directory);
    }
    try {
      Files.createDirectory(directory);
    } catch (IOException e) {
      throw new SiteException("cannot make " + directory, e);
    }
  }

  @Override
  public synchronized String flipBit(SplittableRandom random) {
    return flipBitIn(files(), random, random.nextBoolean());
  }

  @Override
  public synchronized String flipBitOfEntries(SplittableRandom random) {
    Map<Path, Long> sizes = files();
    sizes.keySet().removeIf(file -> !directory.relativize(file).toString().matches(ENTRY_FILES));
    return flipBitIn(sizes, random, false);
  }

  private String flipBitIn(Map<Path, Long> sizes, SplittableRandom random, boolean ignoresSizes) {
    List<Path> files =
        sizes.entrySet().stream()
            .filter(file -> file.getValue() > 0)
            .map(Map.Entry::getKey)
            .toList();
    if (files.isEmpty()) {
      return "nothing: there are no files";
    }
    Path path = ignoresSizes ? files.get(random.nextInt(files.size())) : byBytes(sizes, random);
    try (FileChannel file =
        FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      long at = random.nextLong(Math.max(1, file.size()));
      int bit = random.nextInt(Byte.SIZE);
      ByteBuffer value = ByteBuffer.allocate(1);
      file.read(value, at);
      file.write(value.put(0, (byte) (value.get(0) ^ (1 << bit))).flip(), at);
      return "bit " + bit + " of byte " + at + " in " + directory.relativize(path);
    } catch (NoSuchFileException e) {
      return "nothing: the broker has just deleted " + directory.relativize(path);
    } catch (IOException e) {
      throw new SiteException("cannot damage " + directory, e);
    }
  }

  /** The file of any byte: mostly one with entries, where nobody looks for long. */
  private static Path byBytes(Map<Path, Long> sizes, SplittableRandom random) {
    long at = random.nextLong(sizes.values().stream().mapToLong(Long::longValue).sum());
    for (Map.Entry<Path, Long> file : sizes.entrySet()) {
      at -= file.getValue();
      if (at < 0) {
        return file.getKey();
      }
    }
    throw new IllegalStateException("the byte lies in no file");
  }
}
