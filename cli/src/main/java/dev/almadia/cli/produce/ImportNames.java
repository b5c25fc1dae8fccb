// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.v1.ProducerToDelete;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The producer names that imports of files get, so that {@code --resume} can finish them. Each
 * import has a new name, so a file can be loaded twice. Names never expire, so a finished import
 * deletes its own.
 */
final class ImportNames {
  private static final String PREFIX = "almadia-import-";

  private ImportNames() {}

  static boolean isOne(@Nullable String name) {
    return name != null && name.startsWith(PREFIX);
  }

  /**
   * A new name; null unless the caller can use and delete it. Deleting the unused name tests both
   * rights, and that all partitions have a leader, which only a named producer needs to start.
   */
  static @Nullable String create(Admin admin, String topic) {
    String name = PREFIX + HexFormat.of().toHexDigits(new SecureRandom().nextLong());
    try {
      delete(admin, topic, name);
      return name;
    } catch (AlmadiaException e) {
      return null;
    }
  }

  /** A deleted name is new, so to resume it would store the whole file again. */
  static void requireUnfinished(Admin admin, String topic, String name) {
    if (admin.getProducer(topic, name).getPositionsCount() == 0) {
      throw new CliException(
          ExitCode.PRECONDITION,
          ("topic '" + topic + "' has no import '" + name + "': it has finished, or its name was")
              + " deleted; nothing was sent; to load the file again, leave out --idempotent and --resume");
    }
  }

  static void release(Admin admin, String topic, String name, Console console) {
    try {
      delete(admin, topic, name);
    } catch (AlmadiaException e) {
      console.say(
          ("warning: all records are stored, but the import's name stays: " + Errors.why(e))
              + ("; run: almadia producers delete " + topic + " " + name));
    }
  }

  private static void delete(Admin admin, String topic, String name) {
    var _ =
        admin.deleteProducers(
            topic, List.of(ProducerToDelete.newBuilder().setProducerId(name).build()));
  }

  /** The user's command line with more options, for a shell. */
  static String command(List<String> typed, List<String> options) {
    List<String> words = new ArrayList<>(typed);
    words.addAll(words.contains("--") ? words.indexOf("--") : words.size(), options);
    return words.stream().map(ShellWords::quote).collect(Collectors.joining(" ", "almadia ", ""));
  }
}
