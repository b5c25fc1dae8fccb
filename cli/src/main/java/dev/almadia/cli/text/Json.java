// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.text;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import dev.almadia.codec.text.Terminal;

/** Prints JSON, with the protobuf JSON mapping for API messages. */
public final class Json {
  private static final Gson PRETTY =
      new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().serializeNulls().create();
  private static final Gson COMPACT =
      new GsonBuilder().disableHtmlEscaping().serializeNulls().create();

  private Json() {}

  /** The proto JSON mapping of a message, with fields that have their default value. */
  public static JsonElement of(Message message) {
    try {
      return JsonParser.parseString(
          JsonFormat.printer().alwaysPrintFieldsWithNoPresence().print(message));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(
          "no JSON for " + message.getDescriptorForType().getFullName(), e);
    }
  }

  public static String pretty(JsonElement element) {
    return Terminal.escapeLines(PRETTY.toJson(element));
  }

  public static String compact(JsonElement element) {
    return Terminal.escape(COMPACT.toJson(element));
  }
}
