// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.common.base.Suppliers;
import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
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
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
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
          new Accounts(new Totals(0, 0, 0, 0), BucketMap.empty(), Map.of()));

  /** The heap that a row takes besides its bytes. */
  private static final int ROW_BYTES = 640;

  private static final int REFERENCE_BYTES = 150;

  /**
   * Sums over all rows.
   *
   * @param maxId the highest id that was ever given, here or in an imported registry
   * @param schemas those that are not permanently deleted
   * @param subjects those with a live version
   * @param bytes what counts against {@code schema-memory-bytes}
   */
  public record Totals(int maxId, int schemas, int subjects, long bytes) {}

  /** What one row counts, and for whom. */
  private record Charge(String owner, long bytes) {}

  private record Accounts(Totals totals, BucketMap<Charge> byKey, Map<String, Long> bytesByOwner) {}

  private final BucketMap<StoredSchema> schemas;

  /** Ids by GUID and by normal identity, which have different lengths. */
  private final BucketMap<List<Integer>> ids;

  private final BucketMap<Subject> subjects;
  private final BucketMap<SubjectConfig> configs;
  private final Accounts accounts;
  private final Supplier<List<String>> subjectNames;

  private Registry(
      BucketMap<StoredSchema> schemas,
      BucketMap<List<Integer>> ids,
      BucketMap<Subject> subjects,
      BucketMap<SubjectConfig> configs,
      Accounts accounts) {
    this.schemas = schemas;
    this.ids = ids;
    this.subjects = subjects;
    this.configs = configs;
    this.accounts = accounts;
    this.subjectNames = Suppliers.memoize(subjects::sortedKeys);
  }

  public Totals totals() {
    return accounts.totals();
  }

  /** The bytes of {@link #totals}, by the principal that has added each row. */
  public Map<String, Long> bytesByOwner() {
    return accounts.bytesByOwner();
  }

  /** The owner of the row that a record replaces; empty if the row is new. */
  Optional<String> ownerOf(Record row) {
    return Optional.ofNullable(accounts.byKey().get(row.getKey().toStringUtf8()))
        .map(Charge::owner);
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
        totals().maxId() == 0 ? List.<Record>of() : List.of(Rows.maxId(totals().maxId())),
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
        edit.apply(record);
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
    private final BucketMap.Draft<Charge> charges;
    private final Map<String, Long> bytesByOwner;
    private int maxId;
    private int schemaCount;
    private int subjectCount;
    private long bytes;

    Edit(Registry from) {
      schemas = from.schemas.draft();
      ids = from.ids.draft();
      subjects = from.subjects.draft();
      configs = from.configs.draft();
      charges = from.accounts.byKey().draft();
      bytesByOwner = new HashMap<>(from.bytesByOwner());
      maxId = from.totals().maxId();
      schemaCount = from.totals().schemas();
      subjectCount = from.totals().subjects();
      bytes = from.totals().bytes();
    }

    void apply(Record row) throws InvalidProtocolBufferException {
      String key = row.getKey().toStringUtf8();
      ByteString value = row.hasValue() ? row.getValue() : null;
      // A soft delete or another mode must fit into a full registry, so only a schema's value
      // counts.
      long rowBytes = ROW_BYTES + 2L * row.getKey().size();
      if (key.startsWith(Rows.SCHEMA) && value != null) {
        StoredSchema schema = StoredSchema.parseFrom(value);
        setSchema(schema);
        rowBytes += value.size() + (long) REFERENCE_BYTES * schema.getReferencesCount();
      } else if (key.startsWith(Rows.VERSION)) {
        setVersion(key, value == null ? null : StoredVersion.parseFrom(value));
      } else if (key.startsWith(Rows.CONFIG)) {
        String subject = key.substring(Rows.CONFIG.length());
        SubjectConfig config =
            value == null
                ? null
                : SubjectConfig.parseFrom(value).toBuilder().setSubject(subject).build();
        configs.set(subject, config);
      } else if (key.equals(Rows.MAX_ID) && value != null) {
        maxId = Math.max(maxId, StoredMaxId.parseFrom(value).getMaxId());
        return;
      } else {
        throw new IllegalArgumentException(
            "the registry has the unknown row '" + SafeText.of(key) + "'");
      }
      Charge charge = value == null ? null : new Charge(Rows.ownerOf(row), rowBytes);
      count(charges.set(key, charge), -1);
      count(charge, 1);
    }

    private void count(@Nullable Charge charge, int sign) {
      if (charge != null) {
        bytes += sign * charge.bytes();
        bytesByOwner.merge(charge.owner(), sign * charge.bytes(), Long::sum);
        bytesByOwner.remove(charge.owner(), 0L);
      }
    }

    private void setSchema(StoredSchema schema) {
      StoredSchema old = schemas.set(Integer.toString(schema.getId()), schema);
      if (old != null) {
        index(old, false);
      }
      index(schema, true);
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
      versions.compute(number, (same, old) -> version);
    }

    private NavigableMap<Integer, StoredVersion> copyOfVersions(String name) {
      Subject subject = subjects.get(name);
      return subject == null ? new TreeMap<>() : new TreeMap<>(subject.versions());
    }

    Registry build() {
      changed.forEach((name, versions) -> {
        Subject subject = versions.isEmpty() ? null : new Subject(name, versions);
        subjectCount += live(subject) - live(subjects.set(name, subject));
      });
      return new Registry(
          schemas.build(),
          ids.build(),
          subjects.build(),
          configs.build(),
          new Accounts(
              new Totals(maxId, schemaCount, subjectCount, bytes),
              charges.build(),
              Collections.unmodifiableMap(bytesByOwner)));
    }

    private static int live(@Nullable Subject subject) {
      return subject != null && subject.isLive() ? 1 : 0;
    }
  }
}
