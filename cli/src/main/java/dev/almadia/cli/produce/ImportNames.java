// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.ProducerToDelete;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.WhoAmIResponse;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The producer names that imports of files get, so that {@code --resume} can finish them. Each
 * import has a new name, so a file can be loaded twice. A resume only counts records, so the name
 * has the file's length and a checksum of its records. Names never expire, so a finished import
 * deletes its own.
 */
final class ImportNames {
  private static final String PREFIX = "almadia-import-";
  private static final Pattern WITH_LENGTH =
      Pattern.compile(PREFIX + "[0-9a-f]{8}-([0-9]{1,18})-.+");

  private ImportNames() {}

  static boolean isOne(@Nullable String name) {
    return name != null && name.startsWith(PREFIX);
  }

  /** A new name; null unless the caller can open and delete it on all partitions. */
  static @Nullable String create(AlmadiaClient client, String topic, int checksum, long bytes) {
    String random = HexFormat.of().toHexDigits(new SecureRandom().nextLong(), 12);
    String name = startOf(checksum) + bytes + "-" + random;
    try {
      if (!mayManage(client.access().whoAmI(), topic, name)) {
        return null;
      }
      // This fails at once without a leader, which only a named producer needs to start.
      delete(client.admin(), topic, name);
      try (Producer probe =
          client.producer(topic, ProducerOptions.defaults().withProducerId(name))) {
        // This fails if a partition has no room for another name.
        var _ = probe.positions();
      } finally {
        delete(client.admin(), topic, name);
      }
      return name;
    } catch (AlmadiaException e) {
      return null;
    }
  }

  private static String startOf(int checksum) {
    return PREFIX + HexFormat.of().toHexDigits(checksum) + "-";
  }

  /** A refused call would be audited, and would keep a cluster from enforcing its security. */
  private static boolean mayManage(WhoAmIResponse caller, String topic, String name) {
    return caller.getMode() == SecurityMode.SECURITY_MODE_OFF
        || caller.getBindingsList().stream()
            .anyMatch(binding ->
                binding.getRole() == AccessRole.ACCESS_ROLE_ADMIN
                    || (binding.getRole() == AccessRole.ACCESS_ROLE_OWNER
                        && covers(binding.getTopicPatternsList(), topic)
                        && covers(binding.getProducerPatternsList(), name)));
  }

  private static boolean covers(List<String> patterns, String name) {
    return patterns.stream()
        .anyMatch(pattern ->
            pattern.endsWith("*")
                ? name.startsWith(pattern.substring(0, pattern.length() - 1))
                : name.equals(pattern));
  }

  /** Ends the input where the file ended at the import's first run. */
  static void limitToItsFile(String name, InputBytes input) {
    Matcher parts = WITH_LENGTH.matcher(name);
    if (!input.isFile() || !parts.matches()) {
      throw otherInput(name);
    }
    input.limitTo(Long.parseLong(parts.group(1)));
  }

  /** With any other records, a resume would skip some that were never stored. */
  static void requireItsRecords(String name, int checksum) {
    if (!name.startsWith(startOf(checksum))) {
      throw otherInput(name);
    }
  }

  private static CliException otherInput(String name) {
    return new CliException(
        ExitCode.PRECONDITION,
        ("the input is not the file that import '" + name + "' began with, or other options make")
            + " other records of it; nothing was sent; give that file with --file or <, and the options of the first run");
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
}
