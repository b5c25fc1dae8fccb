// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.almadia.broker.core.Caller;
import dev.almadia.internal.v1.StoredMaxId;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import dev.almadia.v1.SubjectConfig;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The records of the topic {@code .schemas}. Each is one row of the registry; schemas.proto has
 * their values. A record without a value removes its row.
 */
final class Rows {
  static final String SCHEMA = "schema/";
  static final String VERSION = "version/";
  static final String CONFIG = "config/";
  static final String MAX_ID = "max-id";

  private static final String OWNER = "owner";
  private static final int PAGE_BYTES = 2 << 20;

  private Rows() {}

  static Record schema(StoredSchema schema) {
    return row(SCHEMA + schema.getId(), schema);
  }

  /** What stays of a schema after a permanent delete, so that no other gets its id or GUID. */
  static Record retired(StoredSchema schema) {
    return schema(
        StoredSchema.newBuilder()
            .setId(schema.getId())
            .setIdentity(Identities.of(schema))
            .setGuid(schema.getGuid())
            .setSeries(schema.getSeries())
            .build());
  }

  static Record version(String subject, int number, @Nullable StoredVersion version) {
    return row(VERSION + number + "/" + subject, version);
  }

  /** A config without any setting is removed. */
  static Record config(SubjectConfig config) {
    SubjectConfig settings = config.toBuilder().clearSubject().build();
    return row(CONFIG + config.getSubject(), settings.getSerializedSize() == 0 ? null : settings);
  }

  static Record maxId(int id) {
    return row(MAX_ID, StoredMaxId.newBuilder().setMaxId(id).build());
  }

  /** The subject of a version or of settings; empty for all other rows. */
  static String subjectOf(Record row) {
    String key = row.getKey().toStringUtf8();
    if (key.startsWith(VERSION)) {
      return key.substring(key.indexOf('/', VERSION.length()) + 1);
    }
    return key.startsWith(CONFIG) ? key.substring(CONFIG.length()) : "";
  }

  /** The owner is a header, so exports and backups, which are made from the values, name nobody. */
  static Record withOwner(Record row, String owner) {
    return owner.isEmpty() || !row.hasValue()
        ? row
        : row.toBuilder()
            .addHeaders(Header.newBuilder().setKey(OWNER).setValue(ByteString.copyFromUtf8(owner)))
            .build();
  }

  static String ownerOf(Record row) {
    return row.getHeadersList().stream()
        .filter(header -> header.getKey().equals(OWNER))
        .map(header -> header.getValue().toStringUtf8().intern())
        .findFirst()
        .orElse(Caller.NOBODY);
  }

  /** Takes the next rows, as many as suit one response or one change. */
  static List<Record> page(Iterator<Record> rows) {
    List<Record> page = new ArrayList<>();
    long bytes = 0;
    while (bytes < PAGE_BYTES && rows.hasNext()) {
      Record row = rows.next();
      page.add(row);
      bytes += row.getSerializedSize();
    }
    return page;
  }

  private static Record row(String key, @Nullable Message value) {
    Record.Builder row = Record.newBuilder().setKey(ByteString.copyFromUtf8(key));
    return value == null ? row.build() : row.setValue(value.toByteString()).build();
  }
}
