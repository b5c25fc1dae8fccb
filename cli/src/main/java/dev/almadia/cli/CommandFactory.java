// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import dev.almadia.cli.common.Console;
import java.lang.reflect.Constructor;
import picocli.CommandLine;

/** Creates commands, and passes the console to those whose constructor takes one. */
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
    return CommandLine.defaultFactory().create(type);
  }
}
