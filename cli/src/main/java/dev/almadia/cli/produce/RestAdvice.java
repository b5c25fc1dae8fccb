// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.common.Console;
import dev.almadia.codec.text.ShellWords;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tells the user the command that sends the rest of the input. Each such command takes the whole
 * input, so that nobody has to cut it. Any thread.
 */
final class RestAdvice {
  private static final String IDEMPOTENT = "--idempotent";
  private static final String RESUME = "--resume";
  private static final String FROM_LINE = "--from-line";

  private final Console console;
  private final ProduceInput input;
  private final SendOptions options;
  private final List<String> typed;

  /** The name whose counts tell the stored records of this input; null if there is none. */
  private volatile @Nullable String resumableName;

  RestAdvice(Console console, ProduceInput input, SendOptions options, List<String> typed) {
    this.console = console;
    this.input = input;
    this.options = options;
    this.typed = typed;
  }

  void resumeWith(String name) {
    resumableName = name;
  }

  /** Gives the command at the start, since a kill allows no words. */
  void announce() {
    String name = resumableName;
    if (name != null) {
      sayResume("if this import is interrupted, finish it", name);
    }
  }

  /** Says how to go on after Ctrl-C or a failure. */
  void sayHowToGoOn(SentLines.@Nullable Rest rest) {
    String name = resumableName;
    if (input.isTyped(console)) {
      return;
    }
    if (name != null) {
      sayResume("finish the import", name);
    } else if (rest != null && !options.isOneBatch()) {
      sayFromLine("go on at line " + rest.firstLine() + duplicates(rest), rest.firstLine(), typed);
    }
  }

  /** Returns the end of the error for a bad line. The command that resumes is printed before it. */
  String afterBadLine(SentLines.@Nullable Rest rest) {
    String name = resumableName;
    if (name != null && !input.isTyped(console)) {
      sayResume("after the error below, finish the import", name);
    }
    return name != null || rest == null || input.isTyped(console)
        ? ""
        : ("; correct it, and give the whole input again with --from-line " + rest.firstLine())
            + duplicates(rest);
  }

  private static String duplicates(SentLines.Rest rest) {
    return rest.lastPerhapsStored() < rest.firstLine()
        ? ""
        : (" (records up to line " + rest.lastPerhapsStored() + " may then be stored twice,")
            + " which --idempotent NAME --resume avoids if you use it from the first run on)";
  }

  /** Says how to send what a file has gained since its check. */
  void sayGrowth(long lastLine, boolean wasOpen) {
    if (options.resumes() && options.followsGrowth()) {
      console.say("the file has grown since its check; the next run sends its new lines");
      return;
    }
    List<String> words =
        options.followsGrowth() ? typed : without(without(typed, IDEMPOTENT, 1), RESUME, 0);
    sayFromLine(
        "the file has grown since its check"
            + (wasOpen ? ", at which line " + lastLine + " had no end and was taken as it was" : "")
            + ", so send its new lines separately",
        lastLine + 1,
        words);
  }

  private void sayResume(String what, String name) {
    List<String> words = without(without(typed, IDEMPOTENT, 1), RESUME, 0);
    say(what + " without duplicates", words, List.of(IDEMPOTENT, name, RESUME));
  }

  private void sayFromLine(String what, long line, List<String> words) {
    say(what, without(words, FROM_LINE, 1), List.of(FROM_LINE, Long.toString(line)));
  }

  private void say(String what, List<String> words, List<String> more) {
    boolean namesItsFile = input.isFile() && !input.isStandardInput();
    console.say(what + (namesItsFile ? ":" : "; give this command the whole input again:"));
    List<String> all = new ArrayList<>(words);
    all.addAll(endOfOptions(all), more);
    // A wrapped line could not be pasted.
    console
        .err()
        .println(
            all.stream().map(ShellWords::quote).collect(Collectors.joining(" ", "  almadia ", "")));
  }

  /** The words without an option, which is followed by so many values unless it has a '='. */
  private static List<String> without(List<String> words, String option, int values) {
    List<String> kept = new ArrayList<>(words);
    for (int i = 0; i < endOfOptions(words); i++) {
      if (words.get(i).equals(option) || words.get(i).startsWith(option + "=")) {
        kept.subList(i, i + 1 + (words.get(i).equals(option) ? values : 0)).clear();
        break;
      }
    }
    return kept;
  }

  private static int endOfOptions(List<String> words) {
    return words.contains("--") ? words.indexOf("--") : words.size();
  }
}
