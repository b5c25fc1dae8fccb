// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import com.google.gson.JsonElement;
import com.google.protobuf.Message;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Yaml;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Writes one response in the requested output format. */
public final class Output {
  private final Console console;
  private final GlobalOptions.Format format;

  public Output(Console console, GlobalOptions options) {
    this(console, options.format());
  }

  public Output(Console console, GlobalOptions.Format format) {
    this.console = console;
    this.format = format;
  }

  /** Prints a list: one document as JSON or YAML, one item per line as JSON lines. */
  public void list(Message whole, List<? extends Message> items, Table table) {
    list(whole, items.stream().map(Json::of), table);
  }

  public void one(Message message, Table table) {
    if (format == GlobalOptions.Format.table) {
      // A table needs no JSON, whose printer starts slowly.
      print(table.render(console.columns()));
    } else {
      tree(Json.of(message), table);
    }
  }

  /** Prints a JSON tree that is not an API message. */
  public void tree(JsonElement tree, Table table) {
    tree(tree, columns -> table.render(columns));
  }

  /** Prints a JSON tree, or its human-readable form. */
  public void tree(JsonElement tree, Supplier<String> forPeople) {
    tree(tree, columns -> forPeople.get());
  }

  /** Prints a JSON tree, or a text rendered for the terminal's width. */
  public void tree(JsonElement tree, IntFunction<String> forPeople) {
    String text =
        switch (format) {
          case csv -> throw new IllegalStateException("the parser refuses -o csv");
          case table -> forPeople.apply(console.columns());
          case json -> Json.pretty(tree) + "\n";
          case jsonl -> Json.compact(tree) + "\n";
          case yaml -> Yaml.of(tree);
        };
    print(text);
  }

  /** Prints a list whose JSON lines are not API messages. */
  public void list(Message whole, Stream<JsonElement> lines, Table table) {
    if (format != GlobalOptions.Format.jsonl) {
      one(whole, table);
      return;
    }
    StringBuilder text = new StringBuilder();
    lines.forEach(line -> text.append(Json.compact(line)).append('\n'));
    print(text.toString());
  }

  private void print(String text) {
    console.out().print(console.escaped(text));
    // A reader that has gone (head, less) is no failure.
    boolean _ = console.flush();
  }
}
