// SPDX-License-Identifier: Apache-2.0
package suites;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import java.io.PrintStream;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/**
 * {@code CLASS METHOD...} runs these tests, and prints {@code METHOD PROBLEM} for each test of the
 * class. The property {@code almadia.clusters} has the addresses of running clusters.
 */
public final class ClassTests {
  public static final List<String> CLUSTERS = List.of(System.getProperty("almadia.clusters").split(" "));

  /** Calls of an admin client. */
  public interface Calls {
    void make(Admin admin) throws ExecutionException, InterruptedException;
  }

  private ClassTests() {}

  public static void main(String[] args) throws ClassNotFoundException {
    PrintStream out = System.out;
    System.setOut(System.err);
    for (Method test : Class.forName(args[0]).getDeclaredMethods()) {
      if (AnnotationSupport.isAnnotated(test, Testable.class)) {
        out.println(test.getName() + " " + (List.of(args).contains(test.getName()) ? problemOf(test) : "not selected"));
      }
    }
    // Some tests leave threads behind.
    Runtime.getRuntime().halt(0);
  }

  /** Empty if the test passed with all its parameters. */
  private static String problemOf(Method test) {
    var listener = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(LauncherDiscoveryRequestBuilder.request().selectors(selectMethod(test.getDeclaringClass(), test)).build(), listener);
    for (var failure : listener.getSummary().getFailures()) {
      failure.getException().printStackTrace();
      return (failure.getTestIdentifier().getDisplayName() + " " + failure.getException()).replaceAll("\\s+", " ");
    }
    return listener.getSummary().getTestsSucceededCount() > 0 ? "" : "skipped";
  }

  public static void administer(String servers, Calls calls) {
    try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", servers))) {
      calls.make(admin);
    } catch (ExecutionException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /** A group loses its offsets with their topics. */
  public static void deleteAllTopics(String servers) {
    administer(servers, admin -> admin.deleteTopics(admin.listTopics().names().get()).all().get());
  }
}
