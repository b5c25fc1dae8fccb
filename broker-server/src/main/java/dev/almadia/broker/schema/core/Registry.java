// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.common.base.Suppliers;
import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.BucketMap;
import dev.almadia.broker.core.SafeText;
import dev.almadia.internal.v1.StoredMaxId;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Record;
import dev.almadia.v1.SubjectConfig;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The rows of {@code .schemas} up to some offset. Immutable, and cheap to change. */
public final class Registry {
  public static final Registry EMPTY =
      new Registry(
          BucketMap.empty(),
          BucketMap.empty(),
          BucketMap.empty(),
          BucketMap.empty(),
          new Totals(0, 0, 0, 0));

  /** The heap that a row takes besides its bytes. */
  private static final int ROW_BYTES = 400;

  /**
   * Sums over all rows.
   *
   * @param maxId the highest id that was ever given, here or in an imported registry
   * @param schemas those that are not permanently deleted
   * @param subjects those with a live version
   * @param bytes what counts against {@code schema-memory-bytes}
   */
  public record Totals(int maxId, int schemas, int subjects, long bytes) {}

  private final BucketMap<StoredSchema> schemas;

  /** Ids by GUID and by normal identity, which have different lengths. */
  private final BucketMap<List<Integer>> ids;

  private final BucketMap<Subject> subjects;
  private final BucketMap<SubjectConfig> configs;
  private final Totals totals;
  private final Supplier<List<String>> subjectNames;

  private Registry(
      BucketMap<StoredSchema> schemas,
      BucketMap<List<Integer>> ids,
      BucketMap<Subject> subjects,
      BucketMap<SubjectConfig> configs,
      Totals totals) {
    this.schemas = schemas;
    this.ids = ids;
    this.subjects = subjects;
    this.configs = configs;
    this.totals = totals;
    this.subjectNames = Suppliers.memoize(subjects::sortedKeys);
  }

  public Totals totals() {
    return totals;
  }

  /** Null if the id was never given, or its schema was permanently deleted. */
  public @Nullable StoredSchema schema(int id) {
    StoredSchema row = row(id);
    return row == null || isRetired(row) ? null : row;
  }

  /** The schema of a version or a reference, which exists unless its batch was given up. */
  public StoredSchema existing(int id) {
    StoredSchema schema = schema(id);
    if (schema == null) {
      throw new BrokerException(
          BrokerError.of(
              ErrorReason.ERROR_REASON_DATA_CORRUPTION,
              "Schema "
                  + id
                  + " is still in use, but topic '.schemas' has lost it; import it again with this id",
              "topic",
              ".schemas",
              "partition",
              0));
    }
    return schema;
  }

  /** Also returns what stays of a permanently deleted schema. */
  @Nullable StoredSchema row(int id) {
    return schemas.get(Integer.toString(id));
  }

  public @Nullable StoredSchema schemaWithGuid(ByteString guid) {
    return guid.size() == 16 ? indexed(guid).findFirst().orElse(null) : null;
  }

  /** The schemas with this content, whose metadata and rules mean the same. */
  Stream<StoredSchema> schemasEqualTo(StoredSchema schema) {
    return indexed(normalIdentity(schema));
  }

  private static ByteString normalIdentity(StoredSchema schema) {
    return Identities.of(Annotations.of(schema).normal().on(schema));
  }

  private Stream<StoredSchema> indexed(ByteString hash) {
    return rowsWith(hash).filter(row -> !isRetired(row));
  }

  /** A row of another schema that has this GUID, or had it until its permanent delete. */
  @Nullable StoredSchema otherWithGuid(ByteString guid, StoredSchema schema) {
    ByteString identity = Identities.of(schema);
    return rowsWith(guid)
        .filter(row -> !Identities.of(row).equals(identity))
        .findFirst()
        .orElse(null);
  }

  private Stream<StoredSchema> rowsWith(ByteString hash) {
    return Objects.requireNonNullElse(ids.get(keyOf(hash)), List.<Integer>of()).stream()
        .sorted()
        .map(id -> Objects.requireNonNull(row(id)));
  }

  public @Nullable Subject subject(String name) {
    return subjects.get(name);
  }

  /** Empty if there is no such subject. */
  NavigableMap<Integer, StoredVersion> versionsOf(String name) {
    Subject subject = subject(name);
    return subject == null ? Collections.emptyNavigableMap() : subject.versions();
  }

  /** Whether both registries have given this id to the same schema, which may be deleted. */
  boolean agreesOn(int id, Registry other) {
    StoredSchema here = row(id);
    StoredSchema there = other.row(id);
    return here != null && there != null && Identities.of(here).equals(Identities.of(there));
  }

  /** The names of all subjects in order, also of soft-deleted ones. */
  public List<String> subjectNames() {
    return subjectNames.get();
  }

  /** All subjects in the order of their names. */
  public Stream<Subject> subjects() {
    return subjectNames().stream().map(name -> Objects.requireNonNull(subjects.get(name)));
  }

  /** Also what stays of permanently deleted schemas. */
  Stream<StoredSchema> schemaRows() {
    return schemas.sorted();
  }

  Stream<SubjectConfig> configs() {
    return configs.sorted();
  }

  /** The settings that were set for a subject; the empty name has the global ones. */
  public SubjectConfig config(String subject) {
    SubjectConfig set = configs.get(subject);
    return set == null ? SubjectConfig.newBuilder().setSubject(subject).build() : set;
  }

  /**
   * The records from which {@link #with} builds an equal registry. Each is made when it is read.
   */
  public Iterable<Record> records() {
    return Iterables.concat(
        totals.maxId() == 0 ? List.<Record>of() : List.of(Rows.maxId(totals.maxId())),
        () -> schemas.sorted().map(Rows::schema).iterator(),
        () -> subjects().flatMap(Registry::recordsOf).iterator(),
        () -> configs.sorted().map(Rows::config).iterator());
  }

  private static Stream<Record> recordsOf(Subject subject) {
    return subject.versions().entrySet().stream()
        .map(version -> Rows.version(subject.name(), version.getKey(), version.getValue()));
  }

  /**
   * Applies records in their order. The result is consistent only after a whole change, and at the
   * end of a compacted log. It keeps no reference to the records' bytes.
   *
   * @throws IllegalArgumentException if a record is no row that this version knows
   */
  public Registry with(List<Record> records) {
    Edit edit = new Edit(this);
    for (Record record : records) {
      try {
        edit.apply(record.getKey().toStringUtf8(), record.hasValue() ? record.getValue() : null);
      } catch (InvalidProtocolBufferException | IndexOutOfBoundsException e) {
        throw new IllegalArgumentException("a row of the registry is malformed", e);
      }
    }
    return edit.build();
  }

  static boolean isRetired(StoredSchema row) {
    return row.getText().isEmpty();
  }

  private static String keyOf(ByteString hash) {
    return hash.toString(StandardCharsets.ISO_8859_1);
  }

  /** A registry under construction. */
  private static final class Edit {
    private final BucketMap.Draft<StoredSchema> schemas;
    private final BucketMap.Draft<List<Integer>> ids;
    private final BucketMap.Draft<Subject> subjects;
    private final BucketMap.Draft<SubjectConfig> configs;
    private final Map<String, NavigableMap<Integer, StoredVersion>> changed = new LinkedHashMap<>();
    private int maxId;
    private int schemaCount;
    private int subjectCount;
    private long bytes;

    Edit(Registry from) {
      schemas = from.schemas.draft();
      ids = from.ids.draft();
      subjects = from.subjects.draft();
      configs = from.configs.draft();
      maxId = from.totals.maxId();
      schemaCount = from.totals.schemas();
      subjectCount = from.totals.subjects();
      bytes = from.totals.bytes();
    }

    void apply(String key, @Nullable ByteString value) throws InvalidProtocolBufferException {
      if (key.startsWith(Rows.SCHEMA) && value != null) {
        setSchema(key, StoredSchema.parseFrom(value));
      } else if (key.startsWith(Rows.VERSION)) {
        setVersion(key, value == null ? null : StoredVersion.parseFrom(value));
      } else if (key.startsWith(Rows.CONFIG)) {
        String subject = key.substring(Rows.CONFIG.length());
        SubjectConfig config =
            value == null
                ? null
                : SubjectConfig.parseFrom(value).toBuilder().setSubject(subject).build();
        bytes += weight(key, config) - weight(key, configs.set(subject, config));
      } else if (key.equals(Rows.MAX_ID) && value != null) {
        maxId = Math.max(maxId, StoredMaxId.parseFrom(value).getMaxId());
      } else {
        throw new IllegalArgumentException(
            "the registry has the unknown row '" + SafeText.of(key) + "'");
      }
    }

    private void setSchema(String key, StoredSchema schema) {
      StoredSchema old = schemas.set(Integer.toString(schema.getId()), schema);
      if (old != null) {
        index(old, false);
      }
      index(schema, true);
      bytes += weight(key, schema) - weight(key, old);
      maxId = Math.max(maxId, schema.getId());
    }

    private void index(StoredSchema schema, boolean isAdded) {
      schemaCount += isRetired(schema) ? 0 : isAdded ? 1 : -1;
      for (ByteString hash : List.of(schema.getGuid(), normalIdentity(schema))) {
        List<Integer> listed =
            new ArrayList<>(Objects.requireNonNullElse(ids.get(keyOf(hash)), List.of()));
        listed.remove(Integer.valueOf(schema.getId()));
        if (isAdded) {
          listed.add(schema.getId());
        }
        ids.set(keyOf(hash), listed.isEmpty() ? null : List.copyOf(listed));
      }
    }

    private void setVersion(String key, @Nullable StoredVersion version) {
      int slash = key.indexOf('/', Rows.VERSION.length());
      int number = Integer.parseInt(key, Rows.VERSION.length(), slash, 10);
      NavigableMap<Integer, StoredVersion> versions =
          changed.computeIfAbsent(key.substring(slash + 1), this::copyOfVersions);
      StoredVersion old = version == null ? versions.remove(number) : versions.put(number, version);
      // A soft delete must fit into a full registry, so the value does not count.
      bytes +=
          ((version == null ? 0 : 1) - (old == null ? 0 : 1)) * (long) (ROW_BYTES + key.length());
    }

    private NavigableMap<Integer, StoredVersion> copyOfVersions(String name) {
      Subject subject = subjects.get(name);
      return subject == null ? new TreeMap<>() : new TreeMap<>(subject.versions());
    }

    private static long weight(String key, @Nullable Message value) {
      return value == null ? 0 : (long) ROW_BYTES + key.length() + value.getSerializedSize();
    }

    Registry build() {
      changed.forEach(
          (name, versions) -> {
            Subject subject = versions.isEmpty() ? null : new Subject(name, versions);
            subjectCount += live(subject) - live(subjects.set(name, subject));
          });
      return new Registry(
          schemas.build(),
          ids.build(),
          subjects.build(),
          configs.build(),
          new Totals(maxId, schemaCount, subjectCount, bytes));
    }

    private static int live(@Nullable Subject subject) {
      return subject != null && subject.isLive() ? 1 : 0;
    }
  }
}
