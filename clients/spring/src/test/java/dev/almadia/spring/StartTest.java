// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.Job;
import dev.almadia.client.TransactionWriter;
import dev.almadia.client.WorkerOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.annotation.Async;

class StartTest {
  static class ReturnsFuture {
    @AlmadiaListener(topics = "t")
    CompletableFuture<Void> handle(String payload) {
      return new CompletableFuture<>();
    }
  }

  static class RunsAsync {
    @Async
    @AlmadiaWorker(topic = "t")
    void handle(String payload) {}
  }

  static class TwoPayloads {
    @AlmadiaListener(topics = "t")
    void handle(String key, String value) {}
  }

  static class ListenerWithJob {
    @AlmadiaListener(topics = "t")
    void handle(Job job) {}
  }

  static class NeedsMapper {
    @AlmadiaListener(topics = "t")
    void handle(List<String> payload) {}
  }

  static class NoTopics {
    @AlmadiaListener
    void handle() {}
  }

  static class UnknownProperty {
    @AlmadiaListener(topics = "${missing}")
    void handle() {}
  }

  static class ExactlyOnceWithThreads {
    @AlmadiaListener(topics = "t", threads = "2")
    void handle(TransactionWriter output) {}
  }

  static class SharesDefaultGroup {
    @AlmadiaListener(topics = "t")
    void handle() {}

    @AlmadiaListener(topics = "t", group = "shop")
    void other() {}
  }

  static class Plain {
    @AlmadiaListener(topics = "${topics:a, b}", threads = "${threads:2}")
    void handle(String payload) {}
  }

  static class Working {
    @AlmadiaWorker(topic = "jobs", group = "mailer", threads = "3", jobTimeout = "${limit:2m}")
    void handle(Job job) {}
  }

  static class Final {
    @AlmadiaListener(topics = "t")
    final void handle() {}
  }

  static class NotInInterface implements Runnable {
    @AlmadiaListener(topics = "t")
    void handle() {}

    @Override
    public void run() {}
  }

  private final ApplicationContextRunner application = Applications.withoutBrokers();

  static Stream<Arguments> mistakes() {
    return Stream.of(
        Arguments.of(ReturnsFuture.class, "must return void"),
        Arguments.of(RunsAsync.class, "@Async"),
        Arguments.of(TwoPayloads.class, "one payload"),
        Arguments.of(ListenerWithJob.class, "only ConsumedRecord and TransactionWriter"),
        Arguments.of(NeedsMapper.class, "no Jackson mapper"),
        Arguments.of(NoTopics.class, "either topics or topicPattern"),
        Arguments.of(UnknownProperty.class, "missing"),
        Arguments.of(ExactlyOnceWithThreads.class, "one thread"),
        Arguments.of(SharesDefaultGroup.class, "would share the group 'shop'"));
  }

  private static void assertRefused(ApplicationContextRunner application, String reason) {
    application.run(context ->
        assertThat(context).getFailure().hasMessageContainingAll("billing.handle", reason));
  }

  @ParameterizedTest
  @MethodSource("mistakes")
  void aMistakeFailsTheStartAndNamesTheMethod(Class<?> bean, String reason) {
    assertRefused(application.withBean("billing", bean), reason);
  }

  @Test
  void aMethodNeedsAGroup() {
    assertRefused(
        application.withPropertyValues("spring.application.name=").withBean("billing", Plain.class),
        "set its group");
  }

  @Test
  void refusesAMethodThatItsProxyCannotPassOn() {
    assertRefused(
        application.withBean(
            "billing", Object.class, () -> new ProxyFactory(new Final()).getProxy()),
        "must not be final");
    assertRefused(
        application.withBean(
            "billing", Object.class, () -> new ProxyFactory(new NotInInterface()).getProxy()),
        "interface");
  }

  @Test
  void startsWhileTheBrokersAreDown() {
    application
        .withBean(Plain.class)
        .withBean(Working.class)
        .run(context -> assertThat(context.getBean(AlmadiaListeners.class).running()).hasSize(2));
  }

  @Test
  void aTopicThatCannotBeCreatedFailsTheStart() {
    application
        .withBean(NewTopic.class, () -> new NewTopic("orders", 1))
        .run(context -> assertThat(context).getFailure().hasMessageContaining("topic 'orders'"));
  }

  @Test
  void lazyInitializationLosesNoListener() {
    application
        .withInitializer(context ->
            context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
        .withBean(Plain.class)
        .run(context -> assertThat(context.getBean(AlmadiaListeners.class).running()).hasSize(1));
  }

  @Test
  void customizersGetTheResolvedOptionsAlsoWithoutAutoStartup() {
    List<Object> seen = new ArrayList<>();
    application
        .withPropertyValues("almadia.listener.auto-startup=false")
        .withBean(Plain.class)
        .withBean(Working.class)
        .withBean(
            ConsumerOptionsCustomizer.class,
            () ->
                (group, options) -> {
                  seen.add(options);
                  return options;
                })
        .withBean(
            WorkerOptionsCustomizer.class,
            () ->
                (group, options) -> {
                  seen.add(options);
                  return options;
                })
        .run(context -> assertThat(context.getBean(AlmadiaListeners.class).isRunning()).isFalse());

    assertThat(seen)
        .containsExactly(
            ConsumerOptions.of("shop", "a", "b").withThreads(2),
            WorkerOptions.of("mailer", "jobs")
                .withThreads(3)
                .withJobTimeout(Duration.ofMinutes(2)));
  }
}
