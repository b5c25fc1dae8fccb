// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import java.util.function.UnaryOperator;

/** Jackson's parser for untrusted text. Only this module may use it: the jar relocates Jackson. */
public final class JsonSyntax {
  private JsonSyntax() {}

  public static JsonFactory factory(int digitsMax) {
    return JsonFactory.builder()
        // The table of names would be shared by all users, and refuses collisions.
        .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
        .streamReadConstraints(
            StreamReadConstraints.builder()
                .maxNumberLength(digitsMax)
                .maxNameLength(SchemaLimits.RESULT_SIZE)
                .build())
        .build();
  }

  /** Says what is wrong and where, without the names of Jackson's settings. */
  public static String problem(JsonProcessingException e, UnaryOperator<String> shorten) {
    String problem =
        e.getOriginalMessage()
            .split(": enable | \\((?:start marker|for |not recog|\\d+, from)", 2)[0];
    JsonLocation at = e.getLocation();
    // A record is often one line of a file, whose number the caller adds.
    String line = at == null || at.getLineNr() <= 1 ? "" : "line " + at.getLineNr() + ", ";
    String place = at == null ? "" : " (" + line + "column " + at.getColumnNr() + ")";
    return "it is not JSON: " + shorten.apply(problem) + place;
  }
}
