// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.reference;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metrics.Metric;
import dev.almadia.codec.text.Explanations;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An alert, its finding, its explanation and its recipe share one code. */
class AlertRulesTest {
  private static final Path TOP = Path.of("../..");
  private static final String RULES = "deploy/prometheus/alerts.yaml";
  private static final Path CHECKS =
      TOP.resolve("broker-server/src/main/java/dev/almadia/broker/cluster");
  private static final int RECIPES_OF_0_3_0 = 29;

  /** The alert on incidents has the code of the error that their callers get, and no finding. */
  private static final String INCIDENT_CODE = "INTERNAL";

  record Alert(String name, String code, String runbook) {}

  static Stream<Alert> alerts() throws IOException {
    return Pattern.compile("(?=- alert:)")
        .splitAsStream(read(RULES))
        .skip(1)
        .map(rule ->
            new Alert(field(rule, "alert"), field(rule, "explain"), field(rule, "runbook")));
  }

  @ParameterizedTest
  @MethodSource("alerts")
  void theCodeIsAFindingWithAnExplanation(Alert alert) throws IOException {
    assertThat(alert.name()).isEqualToIgnoringCase("Almadia" + alert.code().replace("_", ""));
    if (!alert.code().equals(INCIDENT_CODE)) {
      assertThat(findingCodes()).contains(alert.code());
    }
    assertThat(Explanations.all().keySet()).contains(alert.code());
  }

  @ParameterizedTest
  @MethodSource("alerts")
  void theManualListsTheAlertAndHasItsRecipe(Alert alert) throws IOException {
    String link = "alerts.md#" + alert.code().toLowerCase(Locale.ROOT);

    assertThat(alert.runbook()).isEqualTo("docs/" + link);
    assertThat(find("(?m)^## (\\w+)\n\n[^#]", read("docs/alerts.md"))).contains(alert.code());
    assertThat(find("\\]\\((\\S+)\\)", read("docs/metrics.md"))).contains(link);
  }

  /** The recipes were in operations.md up to 0.3.0, and installed rules still link there. */
  @Test
  void theRunbooksOfReleasedRulesLeadToTheirRecipes() throws IOException {
    String anchorWithLink = "<a id=\"(\\w+)\"></a>\\[\\w+]\\(alerts\\.md#\\1\\)";

    assertThat(find(anchorWithLink, read("docs/operations.md"))).hasSize(RECIPES_OF_0_3_0);
  }

  @Test
  void eachAlertHasUnitTestsForFiringAndForSilence() throws IOException {
    String tests = read("deploy/prometheus/alerts-test.yaml");

    assertThat(alerts().map(Alert::name))
        .isSubsetOf(find("- alertname: (\\w+)", tests))
        .isSubsetOf(find("- \\{alertname: (\\w+)", tests));
  }

  @ParameterizedTest
  @ValueSource(strings = {RULES, "deploy/grafana/almadia.json", "docs/alerts.md"})
  void eachMetricExists(String file) throws IOException {
    assertThat(find("(almadia_\\w+?)(_bucket|_count|_sum)?\\b", read(file)))
        .isNotEmpty()
        .isSubsetOf(Stream.of(Metric.values()).map(Metric::servedName).toList());
  }

  /** The codes in the sources of the broker's health checks. */
  private static Set<String> findingCodes() throws IOException {
    StringBuilder sources = new StringBuilder(Files.readString(CHECKS.resolve("HealthCheck.java")));
    try (Stream<Path> files = Files.list(CHECKS.resolve("core/health"))) {
      for (Path file : files.toList()) {
        sources.append(Files.readString(file));
      }
    }
    Set<String> codes = new HashSet<>(find("\"([A-Z_]+)\",", sources.toString()));
    codes.addAll(find("\\.setCode\\(\"([A-Z_]+)\"", sources.toString()));
    return codes;
  }

  private static String field(String rule, String key) {
    Set<String> values = find(" " + key + ": (\\S+)", rule);
    assertThat(values).as("%s in %s", key, rule).hasSize(1);
    return values.iterator().next();
  }

  private static Set<String> find(String regex, String text) {
    return Pattern.compile(regex)
        .matcher(text)
        .results()
        .map(match -> match.group(1))
        .collect(Collectors.toSet());
  }

  private static String read(String file) throws IOException {
    return Files.readString(TOP.resolve(file));
  }
}
