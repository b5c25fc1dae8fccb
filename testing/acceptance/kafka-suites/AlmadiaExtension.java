// SPDX-License-Identifier: Apache-2.0

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.test.ClusterInstance;
import org.apache.kafka.common.test.api.ClusterConfig;
import org.apache.kafka.common.test.junit.ClusterTestExtensions;
import org.apache.kafka.common.utils.internals.Exit;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContextProvider;

/**
 * Gives Kafka's cluster tests an Almadia cluster. Kafka's own extension only reads the annotations.
 *
 * <p>A cluster's shape is the number of partitions of an automatically created topic, and the zone
 * of each broker: {@code 1,rack1,rack2}. Tests with the same shape share a cluster. Without the
 * property {@code almadia.shape}, the extension lists the shapes and runs nothing.
 */
public final class AlmadiaExtension implements TestTemplateInvocationContextProvider {
  private static final String SHAPE = System.getProperty("almadia.shape", "");

  @Override
  public boolean supportsTestTemplate(ExtensionContext context) {
    return true;
  }

  @Override
  public boolean mayReturnZeroTestTemplateInvocationContexts(ExtensionContext context) {
    return true;
  }

  @Override
  public Stream<TestTemplateInvocationContext> provideTestTemplateInvocationContexts(
      ExtensionContext context) {
    // Kafka runs a config once for each placement of its controllers. Almadia has only one.
    Stream<ClusterConfig> configs =
        new ClusterTestExtensions()
            .provideTestTemplateInvocationContexts(context)
            .map(AlmadiaExtension::configOf)
            .distinct();
    if (SHAPE.isEmpty()) {
      configs.forEach(config -> ToolsTests.list(context.getRequiredTestMethod(), shapeOf(config)));
      return Stream.empty();
    }
    return configs
        .filter(config -> shapeOf(config).equals(SHAPE))
        .map(config -> new Invocation(new AlmadiaCluster(config)));
  }

  private static ClusterConfig configOf(TestTemplateInvocationContext invocation) {
    try {
      var field = invocation.getClass().getDeclaredField("clusterConfig");
      field.setAccessible(true);
      return (ClusterConfig) field.get(invocation);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  private static String shapeOf(ClusterConfig config) {
    Map<String, String> properties = config.serverProperties();
    boolean creates = !"false".equals(properties.get("auto.create.topics.enable"));
    String partitions = creates ? properties.getOrDefault("num.partitions", "1") : "0";
    return IntStream.range(0, config.numBrokers())
        .mapToObj(id -> config.perServerOverrideProperties().getOrDefault(id, Map.of()))
        .map(overrides -> overrides.getOrDefault("broker.rack", ""))
        .collect(Collectors.joining(",", partitions + ",", ""));
  }

  private record Invocation(AlmadiaCluster cluster)
      implements TestTemplateInvocationContext, BeforeEachCallback, ParameterResolver {
    @Override
    public List<Extension> getAdditionalExtensions() {
      return List.of(this);
    }

    @Override
    public void beforeEach(ExtensionContext context) throws Exception {
      // A tool that fails would end the JVM, and with it the remaining tests.
      Exit.setExitProcedure(
          (code, message) -> {
            throw new AssertionError("The tool exits with " + code);
          });
      cluster.reset();
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
      return parameter.getParameter().getType() == ClusterInstance.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
      return cluster;
    }
  }
}
