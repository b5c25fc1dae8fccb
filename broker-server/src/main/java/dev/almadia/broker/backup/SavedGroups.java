// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.CatalogGroup;
import dev.almadia.internal.v1.PackedCatalogGroups;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * Collects the groups of a catalog, and compresses them in parts. The metadata leader keeps its
 * catalog in the heap, where millions of plain offsets would take 140 bytes each. One thread at a
 * time.
 */
final class SavedGroups {
  /** Compressing so many takes a few milliseconds. */
  static final int PART_OFFSETS = 4_096;

  private final Catalog.Builder catalog = Catalog.newBuilder();
  private int plainOffsets;

  void add(CatalogGroup group) {
    catalog.addGroups(group);
    plainOffsets += group.getOffsetsCount();
    if (plainOffsets >= PART_OFFSETS) {
      ByteString.Output packed = ByteString.newOutput();
      try (OutputStream out = new DeflaterOutputStream(packed)) {
        Catalog.newBuilder().addAllGroups(catalog.getGroupsList()).build().writeTo(out);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      catalog.addPackedGroups(
          PackedCatalogGroups.newBuilder()
              .setCount(catalog.getGroupsCount())
              .setContent(packed.toByteString()));
      catalog.clearGroups();
      plainOffsets = 0;
    }
  }

  /** A catalog that has only the groups. */
  Catalog build() {
    return catalog.build();
  }

  static int countOf(Catalog catalog) {
    return catalog.getGroupsCount()
        + catalog.getPackedGroupsList().stream().mapToInt(PackedCatalogGroups::getCount).sum();
  }

  static List<CatalogGroup> unpack(PackedCatalogGroups part) {
    try (InputStream in = new InflaterInputStream(part.getContent().newInput())) {
      return Catalog.parseFrom(in).getGroupsList();
    } catch (IOException e) {
      throw new UncheckedIOException("the groups of a catalog cannot be read", e);
    }
  }
}
