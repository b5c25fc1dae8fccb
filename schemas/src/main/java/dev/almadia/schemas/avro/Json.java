// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.avro;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import dev.almadia.schemas.JsonSyntax;
import dev.almadia.schemas.SchemaLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A value in a parsed JSON document. The document is a few flat arrays, because Jackson's tree
 * needs 25 times the memory of a text like {@code [{},{},...]}. That tree also loses either the
 * sign of -0.0 or the digits of a decimal.
 */
final class Json {
  /** Parsing a number takes quadratic time. This holds the longest decimal. */
  static final int NUMBER_CHARS_MAX = 2_100;

  /** A record in a union takes four levels of JSON, and a default can follow. */
  private static final int SCHEMA_DEPTH_MAX = 5 * SchemaLimits.LEVELS + 10;

  /** Each value can have a union's wrapper. */
  private static final int RECORD_DEPTH_MAX = 2 * SchemaLimits.LEVELS + 1;

  /** Each takes 12 bytes. */
  private static final int TOKENS_MAX = 4_000_000;

  private static final JsonFactory PLAIN = JsonSyntax.factory(NUMBER_CHARS_MAX);
  private static final JsonFactory COMMENTED =
      PLAIN.rebuild().enable(JsonReadFeature.ALLOW_JAVA_COMMENTS).build();

  private static final List<String> NOT_FINITE = List.of("NaN", "Infinity", "-Infinity");

  enum Form {
    NULL,
    BOOLEAN,
    NUMBER,
    STRING,
    ARRAY,
    OBJECT
  }

  /** The tokens in their order. An object's keys are strings before their values. */
  private static final class Document {
    final Form[] forms;

    /** For an array or object, the token after its content. Else the end of its characters. */
    final int[] ends;

    final int[] starts;
    final StringBuilder characters = new StringBuilder();

    Document(int tokensMax) {
      forms = new Form[tokensMax];
      ends = new int[tokensMax];
      starts = new int[tokensMax];
    }
  }

  private final Document document;
  private final int index;

  private Json(Document document, int index) {
    this.document = document;
    this.index = index;
  }

  static Json ofSchema(String text) throws Misfit {
    return parse(COMMENTED, text, SCHEMA_DEPTH_MAX);
  }

  static Json ofRecord(String text) throws Misfit {
    return parse(PLAIN, text.startsWith("\uFEFF") ? text.substring(1) : text, RECORD_DEPTH_MAX);
  }

  private static Json parse(JsonFactory factory, String text, int depthMax) throws Misfit {
    try (JsonParser parser = factory.createParser(text)) {
      Document document = new Document(tokensMax(text));
      read(parser, document, depthMax);
      if (parser.nextToken() != null) {
        throw new JsonParseException(
            parser, "more follows after the first value", parser.currentTokenLocation());
      }
      document.characters.trimToSize();
      return new Json(document, 0);
    } catch (JsonProcessingException e) {
      throw new Misfit(JsonSyntax.problem(e, Texts::brief));
    } catch (IOException e) {
      throw new UncheckedIOException("a string cannot fail to be read", e);
    }
  }

  /** Every token but the first follows one of these characters. */
  private static int tokensMax(String text) {
    int count = 1;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == ',' || c == ':' || c == '[' || c == '{') {
        count++;
      }
    }
    return Math.min(count, TOKENS_MAX);
  }

  private static void read(JsonParser parser, Document document, int depthMax)
      throws IOException, Misfit {
    int[] open = new int[depthMax];
    int depth = 0;
    int count = 0;
    do {
      JsonToken token = parser.nextToken();
      if (token == null) {
        throw new JsonParseException(parser, "it is empty");
      }
      if (token.isStructEnd()) {
        document.ends[open[--depth]] = count;
        continue;
      }
      if (count == TOKENS_MAX) {
        throw Misfit.bound("it has more than 4 million keys and values");
      }
      document.forms[count] = formOf(token);
      if (token.isStructStart()) {
        if (depth == depthMax) {
          throw Misfit.bound("it is nested more than 100 levels deep");
        }
        open[depth++] = count;
      } else {
        document.starts[count] = document.characters.length();
        document.characters.append(
            parser.getTextCharacters(), parser.getTextOffset(), parser.getTextLength());
        document.ends[count] = document.characters.length();
      }
      count++;
    } while (depth > 0);
  }

  private static Form formOf(JsonToken token) {
    return switch (token) {
      case START_OBJECT -> Form.OBJECT;
      case START_ARRAY -> Form.ARRAY;
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> Form.NUMBER;
      case VALUE_TRUE, VALUE_FALSE -> Form.BOOLEAN;
      case VALUE_NULL -> Form.NULL;
      default -> Form.STRING;
    };
  }

  Form form() {
    return document.forms[index];
  }

  boolean is(Form form) {
    return form() == form;
  }

  /** A string's content, or the spelling of a number or boolean. */
  String text() {
    return document.characters.substring(document.starts[index], document.ends[index]);
  }

  /** The length of {@link #text}; 0 for an array or object. */
  int textLength() {
    return isContainer(index) ? 0 : document.ends[index] - document.starts[index];
  }

  /** Whether it is a number without fraction and exponent. */
  boolean isInteger() {
    if (!is(Form.NUMBER)) {
      return false;
    }
    for (int i = document.starts[index]; i < document.ends[index]; i++) {
      char c = document.characters.charAt(i);
      if (c == '.' || c == 'e' || c == 'E') {
        return false;
      }
    }
    return true;
  }

  /** Whether it is NaN or an infinity, which JSON has only as strings. */
  boolean isNotFinite() {
    return is(Form.STRING) && textLength() < 10 && NOT_FINITE.contains(text());
  }

  /** The number of an array's items, or of an object's keys. */
  int size() {
    int count = 0;
    for (int i = index + 1; i < document.ends[index]; i = after(i)) {
      count++;
    }
    return is(Form.OBJECT) ? count / 2 : count;
  }

  /** The first item or key, if {@link #size} is above 0. */
  Json first() {
    return new Json(document, index + 1);
  }

  /** The next item, a key's value, or the key after a value. The caller counts them. */
  Json next() {
    return new Json(document, after(index));
  }

  List<Json> items() {
    List<Json> items = new ArrayList<>();
    for (int i = index + 1; i < document.ends[index]; i = after(i)) {
      items.add(new Json(document, i));
    }
    return items;
  }

  /** Of a repeated key, the last value counts. */
  Map<String, Json> members() {
    Map<String, Json> members = new LinkedHashMap<>();
    for (int i = index + 1; i < document.ends[index]; i = after(i + 1)) {
      members.put(new Json(document, i).text(), new Json(document, i + 1));
    }
    return members;
  }

  /** The number of all keys and values in it, at any depth, with itself. */
  int tokens() {
    return after(index) - index;
  }

  long documentBytes() {
    return 12L * document.forms.length + 2L * document.characters.length();
  }

  private int after(int token) {
    return isContainer(token) ? document.ends[token] : token + 1;
  }

  private boolean isContainer(int token) {
    return document.forms[token] == Form.ARRAY || document.forms[token] == Form.OBJECT;
  }
}
