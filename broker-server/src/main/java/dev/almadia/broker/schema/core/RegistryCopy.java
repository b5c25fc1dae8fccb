// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.core.SafeText;
import dev.almadia.internal.v1.StoredMaxId;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.v1.Record;
import dev.almadia.v1.SchemaReference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Adds the rows of a saved registry to another one, part by part. It adds what is missing, and
 * replaces no schema, version or setting. One thread at a time.
 */
public final class RegistryCopy {
  /** Why the rows are copied. */
  public enum Purpose {
    /** An operator restores a cluster, so permanently deleted ids are taken. */
    RESTORE,
    /** An unsafe recovery has lost rows, so what was deleted stays deleted. */
    RECOVERY,
    /** A mirror follows its source, so a deleted id returns, but never with another schema. */
    MIRROR
  }

  /**
   * What one part has met. Each text is a sentence.
   *
   * @param newSchemas the schemas that are added
   * @param taken ids and GUIDs that name another schema here
   * @param differences what else is not as it was saved
   */
  public record Findings(int newSchemas, List<String> taken, List<String> differences) {}

  private final Purpose purpose;
  private final boolean isDryRun;

  /** The saved ids that name the same schema here, or will. */
  private final Set<Integer> usable = new HashSet<>();

  /** In a dry run, a part does not see the rows of the earlier ones. */
  public RegistryCopy(Purpose purpose, boolean isDryRun) {
    this.purpose = purpose;
    this.isDryRun = isDryRun;
  }

  /**
   * A registry's rows, each after those that it needs. So a registry is consistent after any part
   * of them. The highest id is first, so no registration takes an id that is still to come.
   */
  public static Iterator<Record> rowsOf(Registry registry) {
    Set<Integer> listed = new HashSet<>();
    return Iterators.concat(
        Iterators.transform(
            registry.records().iterator(),
            row -> withReferences(registry, row, listed).iterator()));
  }

  private static List<Record> withReferences(Registry registry, Record row, Set<Integer> listed) {
    String key = row.getKey().toStringUtf8();
    StoredSchema schema =
        key.startsWith(Rows.SCHEMA)
            ? registry.schema(Integer.parseInt(key.substring(Rows.SCHEMA.length())))
            : null;
    if (schema == null) {
      return List.of(row);
    }
    if (listed.containsAll(schema.getReferenceIdsList())) {
      return listed.add(schema.getId()) ? List.of(row) : List.of();
    }
    List<Record> rows = new ArrayList<>();
    for (StoredSchema one : References.closure(registry, List.of(schema.getId()))) {
      if (listed.add(one.getId())) {
        rows.add(Rows.schema(one));
      }
    }
    return Collections.unmodifiableList(rows);
  }

  /**
   * Decides on the next part of {@link #rowsOf}. It may be asked again with a later registry.
   *
   * @throws IllegalArgumentException if a record is no row that this version knows
   */
  public Change<Findings> add(Registry registry, List<Record> saved) {
    Part part = new Part(registry);
    for (Record row : saved) {
      try {
        if (part.isMissing(row.getKey().toStringUtf8(), row.getValue())) {
          part.rows.add(row);
        }
      } catch (InvalidProtocolBufferException | IndexOutOfBoundsException e) {
        throw new IllegalArgumentException("a row of the registry is malformed", e);
      }
    }
    return new Change<>(part.rows, new Findings(part.added.size(), part.taken, part.differences));
  }

  private final class Part {
    private final Registry registry;
    private final List<Record> rows = new ArrayList<>();
    private final Set<Integer> added = new HashSet<>();
    private final List<String> taken = new ArrayList<>();
    private final List<String> differences = new ArrayList<>();

    Part(Registry registry) {
      this.registry = registry;
    }

    boolean isMissing(String key, ByteString value) throws InvalidProtocolBufferException {
      if (key.startsWith(Rows.SCHEMA)) {
        return isMissing(StoredSchema.parseFrom(value));
      }
      if (key.startsWith(Rows.VERSION)) {
        int slash = key.indexOf('/', Rows.VERSION.length());
        int number = Integer.parseInt(key, Rows.VERSION.length(), slash, 10);
        return isMissing(key.substring(slash + 1), number, StoredVersion.parseFrom(value));
      }
      if (key.startsWith(Rows.CONFIG)) {
        return !Rows.config(registry.config(key.substring(Rows.CONFIG.length()))).hasValue();
      }
      if (key.equals(Rows.MAX_ID)) {
        return StoredMaxId.parseFrom(value).getMaxId() > registry.totals().maxId();
      }
      throw new IllegalArgumentException(
          "the registry has the unknown row '" + SafeText.of(key) + "'");
    }

    private boolean isMissing(StoredSchema saved) {
      int id = saved.getId();
      StoredSchema own = registry.row(id);
      usable.remove(id);
      if (Registry.isRetired(saved)) {
        return own == null;
      }
      boolean isSame = own != null && isSame(own, saved);
      if (registry.schema(id) != null) {
        if (isSame) {
          usable.add(id);
        } else {
          taken.add("the id " + id + " names another schema here");
        }
        return false;
      }
      boolean mayReturn = purpose == Purpose.RESTORE || (purpose == Purpose.MIRROR && isSame);
      if ((own != null && !mayReturn) || !fits(saved)) {
        return false;
      }
      if (own != null && !isSame) {
        differences.add("the id " + id + " named a deleted schema here, and now the restored one");
      }
      usable.add(id);
      return added.add(id);
    }

    private static boolean isSame(StoredSchema one, StoredSchema other) {
      return Identities.of(one).equals(Identities.of(other));
    }

    private boolean fits(StoredSchema saved) {
      StoredSchema holder = registry.schemaWithGuid(saved.getGuid());
      if (holder != null && !isSame(holder, saved)) {
        taken.add("the GUID of id " + saved.getId() + " names the id " + holder.getId() + " here");
        return false;
      }
      for (int place = 0; place < saved.getReferenceIdsCount(); place++) {
        SchemaReference reference = saved.getReferences(place);
        StoredVersion own = version(reference.getSubject(), reference.getVersion());
        int id = saved.getReferenceIds(place);
        if (!isUsable(id) || (own != null && own.getId() != id)) {
          differences.add(
              "the id "
                  + saved.getId()
                  + " is left out, because its reference to "
                  + named(reference.getSubject(), reference.getVersion())
                  + " differs here");
          return false;
        }
      }
      return true;
    }

    /** A client may have deleted the schema since its part. */
    private boolean isUsable(int id) {
      return usable.contains(id) && (isDryRun || added.contains(id) || registry.schema(id) != null);
    }

    private boolean isMissing(String subject, int number, StoredVersion saved) {
      StoredVersion own = version(subject, number);
      if (own != null && own.getId() != saved.getId()) {
        differences.add(
            named(subject, number) + " keeps its id " + own.getId() + ", not " + saved.getId());
      }
      return own == null && isUsable(saved.getId());
    }

    private @Nullable StoredVersion version(String name, int number) {
      return registry.versionsOf(name).get(number);
    }

    private static String named(String subject, int number) {
      return "version " + number + " of subject " + SchemaErrors.quoted(subject);
    }
  }
}
