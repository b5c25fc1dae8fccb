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

  /** Says how to go on after Ctrl-C or a failure. The text may say when, and begins the message. */
  void sayHowToGoOn(String when, SentLines.@Nullable Rest rest) {
    String name = resumableName;
    if (input.isTyped(console)) {
      return;
    }
    if (name != null) {
      sayResume(when + "finish the import", name);
    } else if (rest != null && !options.isOneBatch()) {
      if (rest.lastPerhapsStored() >= rest.firstLine()) {
        console.say(
            ("records of lines " + rest.firstLine() + " to " + rest.lastPerhapsStored())
                + " may be stored already, and are then stored twice if you go on; --idempotent NAME --resume avoids that if you use it from the first run on");
      }
      sayFromLine(when + "go on at line " + rest.firstLine(), rest.firstLine(), typed);
    }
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
            + "; send its new lines",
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
    console.say(what + (namesItsFile ? ":" : ", by giving the whole input again to:"));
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
