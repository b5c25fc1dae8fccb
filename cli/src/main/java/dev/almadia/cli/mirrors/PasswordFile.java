// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Errors;
import dev.almadia.kafka.mirror.ClientSettings;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads lines of the form USER=PASSWORD or USER:PASSWORD. Messages give only a line's number,
 * because any part of a wrong line may be a password.
 */
final class PasswordFile {
  private static final int FILE_BYTES_MAX = 4 << 20;
  private static final int PASSWORD_BYTES_MAX = 1_024;

  /** Spaces belong to the separator in "a = b" and "a: b", but not in "a= b". */
  private static final Pattern LINE =
      Pattern.compile("\\h*+([^=:*\\h\\p{Cc}]{1,255}+)(?:=|\\h++=\\h*+|\\h*+:\\h*+)(.*)");

  private static final Pattern QUOTED = Pattern.compile("\\h*+([\"'])(.*)\\1\\h*+");

  record Entry(int line, String password) {
    @Override
    public String toString() {
      return "line " + line + " of --passwords";
    }
  }

  private PasswordFile() {}

  /** The entries by user. The file may be a pipe. */
  static Map<String, Entry> read(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(FILE_BYTES_MAX + 1);
      if (bytes.length > FILE_BYTES_MAX) {
        throw CliException.usage("the file of --passwords is larger than 4 MiB");
      }
      return parse(ClientSettings.decode(bytes));
    } catch (IOException e) {
      throw CliException.usage("cannot read the file of --passwords: " + Errors.why(e));
    }
  }

  static Map<String, Entry> parse(String text) {
    Map<String, Entry> entries = new LinkedHashMap<>();
    List<String> lines = text.lines().toList();
    for (int number = 1; number <= lines.size(); number++) {
      String line = lines.get(number - 1);
      if (line.isBlank() || line.strip().startsWith("#")) {
        continue;
      }
      Matcher parts = LINE.matcher(line);
      demand(parts.matches(), number, "is not USER=PASSWORD");
      String password = unquote(parts.group(2), number);
      int bytes = password.getBytes(StandardCharsets.UTF_8).length;
      demand(
          bytes > 0 && bytes <= PASSWORD_BYTES_MAX, number, "needs a password of 1 to 1,024 bytes");
      demand(
          password.chars().noneMatch(Character::isISOControl),
          number,
          "has a control character; save the file as UTF-8");
      Entry first = entries.putIfAbsent(parts.group(1), new Entry(number, password));
      demand(
          first == null || first.password().equals(password),
          number,
          "gives a user a second password");
    }
    if (entries.isEmpty()) {
      throw CliException.usage("the file of --passwords has no line USER=PASSWORD");
    }
    return entries;
  }

  private static String unquote(String value, int line) {
    Matcher quoted = QUOTED.matcher(value);
    if (quoted.matches()) {
      return quoted.group(2);
    }
    demand(
        !value.matches("\\h.*|.*\\h"),
        line,
        "has a space before or after its password; remove it, or put the password in quotes");
    return value;
  }

  private static void demand(boolean holds, int line, String problem) {
    if (!holds) {
      throw CliException.usage("line " + line + " of --passwords " + problem);
    }
  }
}
