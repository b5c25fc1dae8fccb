// SPDX-License-Identifier: Apache-2.0

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.time.LocalTime;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.test.api.ClusterTemplate;
import org.apache.kafka.common.test.api.ClusterTest;
import org.apache.kafka.common.test.api.ClusterTests;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/**
 * Runs the cluster tests of Kafka's tools for kafka_tools_tests.py, which owns the brokers.
 *
 * <p>{@code list CLASS...} prints {@code test NAME SHAPE} for each cluster that a test needs.
 * {@code run NAME...} prints {@code result NAME PROBLEM} for each test. It also prints {@code stop
 * ID} and {@code start ID}, and then waits for a line on standard input.
 */
public final class ToolsTests {
  private static final String PACKAGE = "org.apache.kafka.tools.";
  private static final PrintStream OUT = System.out;
  private static final BufferedReader IN =
      new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));

  private ToolsTests() {}

  public static void main(String[] args) throws ClassNotFoundException, IOException {
    System.setOut(System.err);
    Launcher launcher = LauncherFactory.create();
    for (String name : Arrays.asList(args).subList(1, args.length)) {
      for (Method test : clusterTests(name.split("#")[0])) {
        if (args[0].equals("list")) {
          execute(launcher, test)
              .getFailures()
              .forEach(
                  failure -> {
                    throw new IllegalStateException(nameOf(test), failure.getException());
                  });
        } else if (nameOf(test).equals(name)) {
          System.err.println("==== " + LocalTime.now() + " " + name);
          OUT.println("result " + name + " " + problemOf(execute(launcher, test)));
        }
      }
    }
    // The caller takes an end before it has read all results for a crash.
    IN.readLine();
    // Some tests leave threads behind.
    Runtime.getRuntime().halt(0);
  }

  static void list(Method test, String shape) {
    OUT.println("test " + nameOf(test) + " " + shape);
  }

  static void request(String command) {
    OUT.println(command);
    try {
      if (IN.readLine() == null) {
        throw new IOException("No answer to " + command);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String nameOf(Method test) {
    return test.getDeclaringClass().getName().substring(PACKAGE.length()) + "#" + test.getName();
  }

  private static List<Method> clusterTests(String className) throws ClassNotFoundException {
    var marks = List.of(ClusterTest.class, ClusterTests.class, ClusterTemplate.class);
    return Arrays.stream(Class.forName(PACKAGE + className).getDeclaredMethods())
        .filter(method -> marks.stream().anyMatch(method::isAnnotationPresent))
        .toList();
  }

  private static TestExecutionSummary execute(Launcher launcher, Method test) {
    var listener = new SummaryGeneratingListener();
    launcher.execute(
        LauncherDiscoveryRequestBuilder.request()
            .selectors(selectMethod(test.getDeclaringClass(), test))
            .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
            .configurationParameter(
                "junit.jupiter.extensions.autodetection.include", AlmadiaExtension.class.getName())
            .configurationParameter("junit.jupiter.execution.timeout.default", "120 s")
            .build(),
        listener);
    return listener.getSummary();
  }

  /** Empty if the test passed. A skipped test has not passed. */
  private static String problemOf(TestExecutionSummary summary) {
    if (!summary.getFailures().isEmpty()) {
      Throwable failure = summary.getFailures().get(0).getException();
      failure.printStackTrace();
      return failure.toString().replaceAll("\\s+", " ");
    }
    long passed = summary.getTestsSucceededCount();
    return passed > 0 && passed == summary.getTestsFoundCount() ? "" : "skipped";
  }
}
