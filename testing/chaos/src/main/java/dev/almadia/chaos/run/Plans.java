// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The built-in plans, and the parser for plan files. */
public final class Plans {
  private static final int RATE = 300;
  private static final int CLIENT_RATE = 40;

  /**
   * The rates of the plans that the checks run. Two slow cores must serve all workloads with TLS in
   * time, or a run ends before its first fault.
   */
  private static final int CHECK_RATE = 50;

  private static final int CHECK_CLIENT_RATE = 8;

  private static final List<String> CI_FAULTS =
      List.of(
          "kill-leader",
          "kill-all",
          "isolate",
          "one-way",
          "freeze",
          "power-loss",
          "disk-full",
          "disk-hang",
          "damaged-entries",
          "sync-failure",
          "store-stop",
          "store-slow",
          "store-cut");

  private static final List<ChaosPlan> ALL =
      List.of(
          new ChaosPlan(
              "smoke",
              "two minutes: a broker is killed, one is cut off",
              3,
              List.of("kill-leader", "isolate"),
              List.of(),
              0,
              30,
              1,
              0,
              RATE,
              CLIENT_RATE,
              0),
          new ChaosPlan(
              "gate",
              "about four minutes: a kill, a power loss and three faults that the seed draws",
              3,
              List.of(
                  "kill-leader",
                  "power-loss",
                  "kill-all",
                  "isolate",
                  "one-way",
                  "flapping",
                  "freeze",
                  "disk-full",
                  "sync-failure",
                  "store-stop",
                  "store-cut"),
              List.of(),
              0,
              60,
              1,
              0,
              CHECK_RATE,
              CHECK_CLIENT_RATE,
              5),
          new ChaosPlan(
              "ci",
              "20 minutes or more: a selection of faults, all workloads",
              3,
              Stream.concat(CI_FAULTS.stream(), Stream.of("store-outage")).toList(),
              List.of(),
              0,
              45,
              1,
              0,
              CHECK_RATE,
              CHECK_CLIENT_RATE,
              0),
          new ChaosPlan(
              "ci-in-turn",
              "ten minutes: the short faults of ci one after the other, in one episode",
              3,
              CI_FAULTS,
              List.of(),
              0,
              45,
              1,
              0,
              CHECK_RATE,
              CHECK_CLIENT_RATE,
              CI_FAULTS.size()),
          new ChaosPlan(
              "each",
              "every fault that this machine supports, for a minute each",
              3,
              List.of(),
              List.of(),
              0,
              60,
              1,
              0,
              RATE,
              CLIENT_RATE,
              0),
          new ChaosPlan(
              "mixed",
              "an hour of faults at random, up to two at a time",
              3,
              List.of(),
              List.of(),
              60,
              60,
              2,
              0.1,
              RATE,
              CLIENT_RATE,
              0),
          new ChaosPlan(
              "soak",
              "eight hours, mostly calm; memory, files, threads, disk and latency must not grow",
              3,
              List.of(),
              List.of(),
              480,
              90,
              1,
              0.8,
              RATE,
              CLIENT_RATE,
              0));

  private Plans() {}

  /** Returns the built-in plans, the default first. */
  public static List<ChaosPlan> all() {
    return ALL;
  }

  public static Optional<ChaosPlan> named(String name) {
    return ALL.stream().filter(plan -> plan.name().equals(name)).findFirst();
  }

  /**
   * Reads a plan of somebody's own: a JSON object with the fields of {@link ChaosPlan}. What it
   * leaves out is as in plan {@code mixed}.
   *
   * @throws IOException if the file cannot be read
   * @throws IllegalArgumentException if it is no plan, in one line
   */
  public static ChaosPlan read(Path file) throws IOException {
    ChaosPlan usual = named("mixed").orElseThrow();
    Gson gson = new Gson();
    JsonObject merged = gson.toJsonTree(usual).getAsJsonObject();
    merged.addProperty("name", file.getFileName().toString());
    merged.addProperty("text", "from " + file.getFileName());
    try {
      JsonElement tree = JsonParser.parseString(Files.readString(file));
      if (!tree.isJsonObject()) {
        throw new IllegalArgumentException("a plan is a JSON object");
      }
      for (String key : tree.getAsJsonObject().keySet()) {
        if (!merged.has(key)) {
          throw new IllegalArgumentException(
              "a plan has no '" + key + "'; it has " + String.join(", ", merged.keySet()));
        }
        merged.add(key, tree.getAsJsonObject().get(key));
      }
      return gson.fromJson(merged, ChaosPlan.class);
    } catch (JsonParseException e) {
      throw new IllegalArgumentException("no plan: " + e.getMessage(), e);
    } catch (RuntimeException e) {
      // What a record's constructor refuses comes wrapped.
      Throwable cause = e.getCause() == null ? e : e.getCause();
      throw new IllegalArgumentException(String.valueOf(cause.getMessage()), e);
    }
  }
}
