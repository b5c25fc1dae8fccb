// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.schemas.Schemas;
import dev.almadia.schemas.Strictness;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Parses stored schemas, and keeps the recently used ones. Any thread.
 *
 * <p>A parsed schema holds its references. So each use also counts for them, and they leave the
 * cache after it. The keys mean the same in every state of the registry.
 */
public final class ParsedSchemas {
  /** Enough for the reader of one topic. A broker sizes its cache by the heap. */
  public static final long CACHE_BYTES = 32 << 20;

  /** Equal identities can have texts that number their messages differently. */
  private record Key(ByteString identity, ByteString text) {
    static Key of(StoredSchema schema) {
      return new Key(schema.getIdentity(), schema.getText());
    }
  }

  /** A schema, with the keys of all that it refers to, each before its own references. */
  private record Cached(ParsedSchema parsed, List<Key> references) {}

  private final long bytesMax;
  private final Map<Key, Cached> cache = new LinkedHashMap<>(16, 0.75f, true);
  private long bytes;

  public ParsedSchemas(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** The schema if it is parsed already. */
  public synchronized @Nullable ParsedSchema cached(StoredSchema schema) {
    Cached found = cache.get(Key.of(schema));
    if (found == null) {
      return null;
    }
    for (Key reference : found.references()) {
      Cached _ = cache.get(reference);
    }
    return found.parsed();
  }

  /** The schema, which this call may have to parse. That takes long, so it belongs on a pool. */
  public Decision<ParsedSchema> get(Registry registry, StoredSchema schema) {
    ParsedSchema known = cached(schema);
    return known != null
        ? Decision.accept(known)
        : withReferences(registry, List.of(schema.getId()))
            .map(all -> Objects.requireNonNull(all.get(schema.getId())));
  }

  /** Parses schemas and all that they refer to, and returns them by id. */
  Decision<Map<Integer, ParsedSchema>> withReferences(Registry registry, List<Integer> ids) {
    Map<Integer, ParsedSchema> parsed = new HashMap<>();
    List<StoredSchema> all = References.closure(registry, ids);
    for (StoredSchema schema : all) {
      ParsedSchema one = useAlone(schema);
      if (one == null) {
        try {
          one =
              Schemas.parse(
                  schema.getType(),
                  schema.getText().toStringUtf8(),
                  References.byName(
                      schema.getReferencesList(), schema.getReferenceIdsList(), parsed),
                  Strictness.EXISTING);
        } catch (InvalidSchemaException e) {
          return Decision.refuse(
              SchemaErrors.invalidSchema(
                  "the stored schema with id " + schema.getId() + ": " + e.getMessage()));
        }
        List<Key> references = new ArrayList<>();
        References.closure(registry, schema.getReferenceIdsList())
            .forEach(used -> references.add(Key.of(used)));
        Collections.reverse(references);
        add(schema, new Cached(one, references));
      }
      parsed.put(schema.getId(), one);
    }
    Lists.reverse(all).forEach(this::useAlone);
    return Decision.accept(parsed);
  }

  private synchronized @Nullable ParsedSchema useAlone(StoredSchema schema) {
    Cached found = cache.get(Key.of(schema));
    return found == null ? null : found.parsed();
  }

  /** The newest schema and its references stay even if they exceed the limit alone. */
  private synchronized void add(StoredSchema schema, Cached added) {
    if (cache.putIfAbsent(Key.of(schema), added) == null) {
      bytes += weightOf(added);
    }
    ParsedSchema _ = cached(schema);
    Iterator<Map.Entry<Key, Cached>> oldest = cache.entrySet().iterator();
    while (bytes > bytesMax) {
      Map.Entry<Key, Cached> next = oldest.next();
      if (next.getKey().equals(Key.of(schema))) {
        return;
      }
      bytes -= weightOf(next.getValue());
      oldest.remove();
    }
  }

  private static long weightOf(Cached cached) {
    return cached.parsed().weight() + 32L * cached.references().size();
  }

  public synchronized long heapBytes() {
    return bytes;
  }
}
