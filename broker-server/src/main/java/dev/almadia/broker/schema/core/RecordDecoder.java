// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.schema.core;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.partition.core.search.Search;
import dev.almadia.internal.v1.StoredSchema;
import dev.almadia.internal.v1.StoredVersion;
import dev.almadia.schemas.Framed;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.ParsedSchema;
import dev.almadia.schemas.Reading;
import dev.almadia.v1.DecodeRequest;
import dev.almadia.v1.DecodedData;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Record;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.View;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Turns the keys and values of records into JSON. It may have to parse schemas. One thread. */
public final class RecordDecoder {
  /** A plain record does not name its version, so this many of the newest are tried. */
  static final int PLAIN_VERSIONS_MAX = 10;

  /** Only an import raises the highest id by more between two looks at the registry. */
  private static final int NEW_IDS_MAX = 1_000;

  /** Whether a newer state of the registry may decode a record differently. */
  public enum Doubt {
    NONE,
    /** It begins as a prefix does, but most likely by chance. */
    SLIGHT,
    /** It may name a schema that was just registered. */
    REAL
  }

  private final Registry registry;
  private final DecodeRequest request;
  private final OfPart keys;
  private final OfPart values;

  /** The choice for the record that is being decoded. */
  private boolean includesDefaults;

  /** For a topic that is not plain. */
  public RecordDecoder(Registry registry, ParsedSchemas cache) {
    this(registry, cache, "", TopicConfig.getDefaultInstance());
  }

  /** The settings say whether keys or values are plain, and name their subjects. */
  public RecordDecoder(Registry registry, ParsedSchemas cache, String topic, TopicConfig config) {
    this(registry, cache, DecodeRequest.newBuilder().setTopic(topic).build(), config);
  }

  /** It follows the request's topic and options, and ignores its records. */
  public RecordDecoder(
      Registry registry, ParsedSchemas cache, DecodeRequest request, TopicConfig config) {
    this.registry = registry;
    this.request = request;
    this.keys =
        new OfPart(PartRule.of(request.getTopic(), config, Part.KEY), request.getKeyView(), cache);
    this.values =
        new OfPart(
            PartRule.of(request.getTopic(), config, Part.VALUE), request.getValueView(), cache);
  }

  /** The options of a search. It decodes only the parts that its conditions look at. */
  public static DecodeRequest requestOf(String topic, Filter filter) {
    return DecodeRequest.newBuilder()
        .setTopic(topic)
        .setMessageName(filter.getMessageName())
        .setKeyView(Search.readsKeys(filter) ? filter.getKeyView() : View.VIEW_STORED)
        .setValueView(Search.readsValues(filter) ? filter.getValueView() : View.VIEW_STORED)
        .build();
  }

  /** Whether the request needs the registry. */
  public static boolean usesSchemas(DecodeRequest request) {
    return isOfSchema(request.getKeyView()) || isOfSchema(request.getValueView());
  }

  private static boolean isOfSchema(View view) {
    return view == View.VIEW_UNSPECIFIED || view == View.VIEW_SCHEMA;
  }

  /** It never fails: a part that cannot be decoded gets an error. */
  public DecodedRecord decode(Record record) {
    return decode(record, request.getIncludeDefaults());
  }

  /** The same with another choice than the request's. */
  public DecodedRecord decode(Record record, boolean withDefaults) {
    includesDefaults = withDefaults;
    DecodedData key = keys.decode(record);
    DecodedData value = values.decode(record);
    DecodedRecord.Builder decoded = DecodedRecord.newBuilder();
    if (key != null) {
      decoded.setKey(key);
    }
    return (value == null ? decoded : decoded.setValue(value)).build();
  }

  /** The highest doubt about any of the records. It parses no schema. */
  public Doubt doubtAbout(List<Record> records) {
    Doubt highest = Doubt.NONE;
    for (Record record : records) {
      for (OfPart part : List.of(keys, values)) {
        Doubt doubt = part.doubtAbout(record);
        if (doubt == Doubt.REAL) {
          return doubt;
        }
        highest = doubt == Doubt.NONE ? highest : doubt;
      }
    }
    return highest;
  }

  private final class OfPart {
    private final PartRule rule;
    private final View view;
    private final LastParsed parsed;

    OfPart(PartRule rule, View view, ParsedSchemas cache) {
      this.rule = rule;
      this.view = view;
      this.parsed = new LastParsed(registry, cache);
    }

    Doubt doubtAbout(Record record) {
      if (!isOfSchema(view)) {
        return Doubt.NONE;
      }
      if (rule.isPlain()) {
        return rule.part().dataOf(record) == null ? Doubt.NONE : Doubt.REAL;
      }
      try {
        Frame frame = Frame.of(record, rule.part());
        if (frame == null || frame.schemaIn(registry) != null) {
          return Doubt.NONE;
        }
        long ahead = (long) frame.id() - registry.totals().maxId();
        return frame.isInHeader() || (ahead > 0 && ahead <= NEW_IDS_MAX)
            ? Doubt.REAL
            : Doubt.SLIGHT;
      } catch (MismatchException e) {
        return Doubt.NONE;
      }
    }

    @Nullable DecodedData decode(Record record) {
      ByteString data = rule.part().dataOf(record);
      if (!isOfSchema(view)) {
        String json = data == null ? null : Views.toJson(data, view);
        return json == null ? null : DecodedData.newBuilder().setJson(json).build();
      }
      if (data == null || !rule.isPlain()) {
        return framed(record);
      }
      DecodedData plain = plain(data);
      // Records from before the setting may have a prefix.
      DecodedData framed = plain.getError().isEmpty() ? null : framed(record);
      return framed != null && framed.getError().isEmpty() ? framed : plain;
    }

    private @Nullable DecodedData framed(Record record) {
      int id = 0;
      try {
        Frame frame = Frame.of(record, rule.part());
        if (frame == null) {
          return null;
        }
        StoredSchema schema = frame.schemaIn(registry);
        if (schema == null) {
          return rule.part() == Part.KEY
              ? null
              : failed(frame.id(), "the registry has no schema with " + frame.name());
        }
        id = schema.getId();
        ParsedSchema format = parsed.get(schema);
        return decoded(id, format, Readings.choose(frame, format, request.getMessageName()));
      } catch (MismatchException e) {
        return rule.part() == Part.KEY && id == 0 ? null : failed(e, Mismatch.Source.ofId(id));
      }
    }

    /** The error is that of the latest version. */
    private DecodedData plain(ByteString data) {
      Decision<Subject> subject = SchemaQueries.subject(registry, rule.subject(), true);
      if (subject.isRefused()) {
        return failed(0, subject.error().message());
      }
      Map.Entry<Integer, StoredVersion> latest =
          SchemaQueries.version(registry, rule.subject(), SchemaQueries.LATEST, true).value();
      DecodedData first = plain(data, latest);
      return first.getError().isEmpty()
          ? first
          : subject.value().versions().descendingMap().entrySet().stream()
              .limit(PLAIN_VERSIONS_MAX)
              .filter(version -> !version.getKey().equals(latest.getKey()))
              .map(version -> plain(data, version))
              .filter(other -> other.getError().isEmpty())
              .findFirst()
              .orElse(first);
    }

    private DecodedData plain(ByteString data, Map.Entry<Integer, StoredVersion> version) {
      int id = version.getValue().getId();
      try {
        ParsedSchema schema = parsed.get(registry.existing(id));
        if (schema.type() != SchemaType.SCHEMA_TYPE_PROTOBUF) {
          return decoded(id, schema, new Reading("", data, List.of()));
        }
        // An unknown field is the only sign that another version wrote the record.
        schema.check(data, List.of());
        return decoded(id, schema, schema.readings(new Framed(data)).get(0));
      } catch (MismatchException e) {
        return failed(e, new Mismatch.Source(rule.subject(), version.getKey(), id));
      }
    }

    private DecodedData failed(MismatchException cause, Mismatch.Source source) {
      return failed(source.id(), Mismatch.of(rule.part(), cause, source).text());
    }

    private DecodedData failed(int id, String error) {
      return DecodedData.newBuilder().setSchemaId(id).setError(error).build();
    }
  }

  private DecodedData decoded(int id, ParsedSchema schema, Reading reading)
      throws MismatchException {
    return DecodedData.newBuilder()
        .setSchemaId(id)
        .setJson(
            includesDefaults
                ? schema.decodeWithDefaults(reading.payload(), reading.message())
                : schema.decode(reading.payload(), reading.message()))
        .setMessageName(schema.type() == SchemaType.SCHEMA_TYPE_PROTOBUF ? reading.name() : "")
        .build();
  }
}
