// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.reference;

import dev.almadia.broker.config.ConfigLoader;
import dev.almadia.broker.server.Broker;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Lists the Java API of a program that embeds a broker: Broker, ConfigLoader, and each type of the
 * broker that their public members name. A member's line is its whole signature, with generics and
 * exceptions. If it stays the same, programs still link and compile.
 */
final class EmbeddingLines {
  private static final Pattern BROKER_TYPE = Pattern.compile("dev\\.almadia\\.broker\\.[\\w.$]+");

  /** Callers do not depend on these modifiers. */
  private static final Pattern UNSEEN = Pattern.compile("\\b(final|synchronized) ");

  private final Set<Class<?>> seen = new HashSet<>();
  private final List<String> lines = new ArrayList<>();

  private EmbeddingLines() {}

  static List<String> of() throws ClassNotFoundException {
    EmbeddingLines api = new EmbeddingLines();
    api.addType(Broker.class);
    api.addType(ConfigLoader.class);
    return api.lines;
  }

  private void addType(Class<?> type) throws ClassNotFoundException {
    if (!Modifier.isPublic(type.getModifiers()) || !seen.add(type)) {
      return;
    }
    String name = "java " + type.getName();
    lines.add(name);
    for (Class<?> base = type.getSuperclass(); base != null; base = base.getSuperclass()) {
      lines.add(name + ": extends " + base.getName());
    }
    for (Constructor<?> constructor : type.getConstructors()) {
      addMember(type, constructor.toGenericString());
    }
    for (Field field : type.getFields()) {
      addMember(type, field.toGenericString());
    }
    for (Method method : type.getDeclaredMethods()) {
      if (Modifier.isPublic(method.getModifiers()) && !method.isSynthetic()) {
        String line = addMember(type, method.toGenericString());
        if (Modifier.isAbstract(method.getModifiers())) {
          lines.add(line + InterfaceLines.MUST);
        }
      }
    }
  }

  private String addMember(Class<?> type, String signature) throws ClassNotFoundException {
    String member = UNSEEN.matcher(signature.replace(type.getName() + ".", "")).replaceAll("");
    for (var named : BROKER_TYPE.matcher(member).results().toList()) {
      addType(Class.forName(named.group()));
    }
    String line = "java " + type.getName() + ": " + member;
    lines.add(line);
    return line;
  }
}
