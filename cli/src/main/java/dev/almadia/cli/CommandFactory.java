// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ConsoleCommand;
import java.lang.reflect.Constructor;
import picocli.CommandLine;

/** Creates commands and their option groups, and gives them the console. */
public record CommandFactory(Console console) implements CommandLine.IFactory {
  @Override
  public <K> K create(Class<K> type) throws Exception {
    for (Constructor<?> constructor : type.getDeclaredConstructors()) {
      Class<?>[] parameters = constructor.getParameterTypes();
      if (parameters.length == 1 && parameters[0] == Console.class) {
        constructor.setAccessible(true);
        return type.cast(constructor.newInstance(console));
      }
    }
    K made = CommandLine.defaultFactory().create(type);
    if (made instanceof ConsoleCommand command) {
      command.useConsole(console);
    }
    return made;
  }
}
