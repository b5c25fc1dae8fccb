// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.access;

import dev.almadia.client.AccessAdmin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.Binding;
import java.util.ArrayList;
import java.util.List;

/** Finds the names in a grant that may be mistakes. A grant may precede what it names. */
final class GrantHints {
  private static final String KEY = "key:";

  private GrantHints() {}

  /** One message for each doubtful name of a binding as the user typed it. */
  static List<String> of(AlmadiaClient client, Binding typed) {
    List<String> hints = new ArrayList<>();
    String principal = typed.getPrincipal();
    try {
      if (principal.startsWith(KEY)) {
        if (!isKey(client.access(), principal.substring(KEY.length()))) {
          hints.add("no key or password has the principal " + principal + " yet");
        }
      } else if (!principal.contains(":") && isKey(client.access(), principal)) {
        hints.add(
            ("'" + principal + "' means a client certificate, so the key of that name")
                + (" did not get this role; its principal is " + KEY + principal));
      }
      for (String pattern : typed.getTopicPatternsList()) {
        if (!pattern.endsWith("*")
            && client.admin().listTopics(pattern).stream()
                .noneMatch(topic -> topic.getTopic().equals(pattern))) {
          hints.add("there is no topic '" + pattern + "' yet");
        }
      }
    } catch (AlmadiaException e) {
      hints.add("the role is granted, but its names were not checked: " + e.getMessage());
    }
    return hints;
  }

  private static boolean isKey(AccessAdmin access, String name) {
    return access.keys().stream().anyMatch(key -> key.getName().equals(name))
        || access.passwordNames().contains(name);
  }
}
