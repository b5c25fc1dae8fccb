// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

/** Escapes text for HTML. */
final class Html {
  private Html() {}

  /** The text, so that nothing of it is taken for a tag. */
  static String escape(String text) {
    return text.replace("&", "&amp;")
        .replace("<", "&lt;")
        .replace(">", "&gt;")
        .replace("\"", "&quot;");
  }
}
