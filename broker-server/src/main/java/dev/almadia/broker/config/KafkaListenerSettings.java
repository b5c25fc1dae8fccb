// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import dev.almadia.broker.config.KafkaConfig.Listener;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Reads the settings that describe the Kafka listeners. Three of them take one value, or a list
 * {@code NAME=VALUE,NAME=VALUE}.
 */
record KafkaListenerSettings(ConfigValues values) {
  /** Every registration holds the listeners, and each listener has its own handlers. */
  private static final int LISTENERS_MAX = 16;

  private static final String NAME = "[a-z0-9_-]{1,32}";
  private static final String NAME_RULE = "a name of 1 to 32 letters, digits, - and _";

  /** The listeners in the order of {@code kafka-listen}; none if the port is off. */
  List<Listener> read() throws ConfigException {
    String listen = values.required(Setting.KAFKA_LISTEN);
    if (listen.equalsIgnoreCase("off")) {
      var _ = proxied(Set.of());
      return List.of();
    }
    Map<String, String> addresses =
        isList(Setting.KAFKA_LISTEN)
            ? list(Setting.KAFKA_LISTEN)
            : Map.of(Listener.DEFAULT_NAME, listen);
    if (addresses.size() > LISTENERS_MAX) {
      throw values.wrong(Setting.KAFKA_LISTEN, "has more than " + LISTENERS_MAX + " listeners");
    }
    Set<String> names = addresses.keySet();
    Map<String, String> advertised = advertised(names);
    Collection<String> proxied = proxied(names);
    Set<String> plaintext = values.names(Setting.KAFKA_PLAINTEXT_LISTENERS, NAME, NAME_RULE);
    demandKnown(Setting.KAFKA_PLAINTEXT_LISTENERS, plaintext, names);
    List<Listener> listeners = new ArrayList<>();
    for (Map.Entry<String, String> address : addresses.entrySet()) {
      String name = address.getKey();
      String toldText = advertised.get(name);
      Endpoint bound = endpoint(Setting.KAFKA_LISTEN, name, address.getValue());
      Endpoint told = toldText == null ? null : endpoint(Setting.KAFKA_ADVERTISE, name, toldText);
      if (isList(Setting.KAFKA_LISTEN) && told == null && bound.isWildcard()) {
        throw values.wrong(
            Setting.KAFKA_LISTEN,
            ("has " + name + ", which stands for all addresses; add " + name)
                + "=HOST:PORT to kafka-advertise, with an address that its clients can reach");
      }
      values.demandAddress(Setting.KAFKA_LISTEN, bound, Setting.KAFKA_ADVERTISE, told);
      listeners.add(
          new Listener(name, bound, told, proxied.contains(name), plaintext.contains(name)));
    }
    return Collections.unmodifiableList(listeners);
  }

  private Map<String, String> advertised(Set<String> names) throws ConfigException {
    String text = values.text(Setting.KAFKA_ADVERTISE);
    if (text.isEmpty()) {
      return Map.of();
    }
    if (isList(Setting.KAFKA_ADVERTISE)) {
      Map<String, String> advertised = list(Setting.KAFKA_ADVERTISE);
      demandKnown(Setting.KAFKA_ADVERTISE, advertised.keySet(), names);
      return advertised;
    }
    if (names.size() > 1) {
      throw values.wrong(
          Setting.KAFKA_ADVERTISE,
          "names no listener, and kafka-listen has several; write NAME=HOST:PORT,NAME=HOST:PORT");
    }
    return Map.of(names.iterator().next(), text);
  }

  /**
   * The listeners with the route proxy.
   *
   * @param names empty if the port is off, so that only the form is checked
   */
  private Collection<String> proxied(Set<String> names) throws ConfigException {
    if (!isList(Setting.KAFKA_ROUTE)) {
      return isProxy(values.required(Setting.KAFKA_ROUTE)) ? names : Set.of();
    }
    Map<String, String> routes = list(Setting.KAFKA_ROUTE);
    if (!names.isEmpty()) {
      demandKnown(Setting.KAFKA_ROUTE, routes.keySet(), names);
    }
    List<String> proxied = new ArrayList<>();
    for (Map.Entry<String, String> route : routes.entrySet()) {
      if (isProxy(route.getValue())) {
        proxied.add(route.getKey());
      }
    }
    return proxied;
  }

  private boolean isProxy(String route) throws ConfigException {
    return switch (route.toLowerCase(Locale.ROOT)) {
      case "leaders" -> false;
      case "proxy" -> true;
      default -> throw values.wrong(Setting.KAFKA_ROUTE, "is neither leaders nor proxy");
    };
  }

  private boolean isList(Setting setting) {
    return values.text(setting).contains("=");
  }

  /** The values of a list, by name in lower case and in their order. */
  private Map<String, String> list(Setting setting) throws ConfigException {
    Map<String, String> byName = new LinkedHashMap<>();
    for (String item : ConfigValues.items(values.text(setting))) {
      String[] parts = item.split("=", -1);
      String name = parts[0].strip().toLowerCase(Locale.ROOT);
      if (parts.length != 2 || !name.matches(NAME)) {
        throw values.wrong(
            setting, "has '" + item + "', which is not NAME=VALUE with " + NAME_RULE);
      }
      if (byName.put(name, parts[1].strip()) != null) {
        throw values.wrong(setting, "names " + name + " twice");
      }
    }
    return byName;
  }

  private void demandKnown(Setting setting, Set<String> named, Set<String> known)
      throws ConfigException {
    for (String name : named) {
      if (!known.contains(name)) {
        throw values.wrong(
            setting, "names " + name + ", but kafka-listen has only " + String.join(", ", known));
      }
    }
  }

  private Endpoint endpoint(Setting setting, String name, String text) throws ConfigException {
    try {
      return Endpoint.parse(text);
    } catch (IllegalArgumentException e) {
      String where = isList(setting) ? " for " + name : "";
      String hint = text.contains(",") ? "; several listeners need names: NAME=HOST:PORT,…" : "";
      throw values.wrong(setting, "is wrong" + where + ": " + e.getMessage() + hint);
    }
  }
}
