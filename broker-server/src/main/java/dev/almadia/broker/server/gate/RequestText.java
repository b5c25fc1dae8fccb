// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server.gate;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.google.protobuf.UnknownFieldSet;
import java.util.List;
import java.util.regex.Pattern;

/** A request as one line for the audit log, without its secrets. Any thread. */
final class RequestText {
  private static final String HIDDEN = "(hidden)";

  /** Secrets are known by their fields' names, so that those of a new request are hidden too. */
  private static final Pattern SECRET = Pattern.compile("(.*_)?(password|secret|token)");

  private RequestText() {}

  static String of(Message request) {
    return TextFormat.printer()
        .emittingSingleLine(true)
        .printToString(withoutSecrets(request))
        .strip();
  }

  /** A newer client may send a secret in a field that this broker does not know. */
  private static Message withoutSecrets(Message message) {
    Message.Builder shown =
        message.toBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance());
    message
        .getAllFields()
        .forEach((field, value) ->
            shown.setField(
                field,
                value instanceof List<?> values
                    ? values.stream().map(one -> shown(field, one)).toList()
                    : shown(field, value)));
    return shown.build();
  }

  private static Object shown(FieldDescriptor field, Object value) {
    if (value instanceof Message nested) {
      return withoutSecrets(nested);
    }
    if (!SECRET.matcher(field.getName()).matches()) {
      return value;
    }
    if (value instanceof ByteString) {
      return ByteString.copyFromUtf8(HIDDEN);
    }
    return value instanceof String ? HIDDEN : value;
  }
}
