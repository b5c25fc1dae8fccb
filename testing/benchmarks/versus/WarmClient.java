// SPDX-License-Identifier: Apache-2.0
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Runs load tools one after another in one JVM, so that the client stays compiled as in a real
 * program. Each input line is {@code almadia} or a main class, and arguments, separated by tabs.
 */
final class WarmClient {
  private WarmClient() {}

  public static void main(String[] unused) throws Exception {
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      String[] words = line.split("\t");
      Object exitCode = 1;
      try {
        exitCode = run(words[0], Arrays.copyOfRange(words, 1, words.length));
      } catch (ReflectiveOperationException e) {
        e.printStackTrace();
      }
      System.out.println("tool ended with " + exitCode);
    }
    System.exit(0);
  }

  /** Uses reflection, because the class path has only one of the two systems. */
  private static Object run(String tool, String[] args) throws ReflectiveOperationException {
    if (!tool.equals("almadia")) {
      Class.forName(tool).getMethod("main", String[].class).invoke(null, (Object) args);
      return 0;
    }
    Class<?> console = Class.forName("dev.almadia.cli.common.Console");
    return Class.forName("dev.almadia.cli.Main")
        .getMethod("run", console, String[].class)
        .invoke(null, console.getMethod("ofProcess").invoke(null), args);
  }
}
