// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.ConsumerListener;
import dev.almadia.client.Job;
import dev.almadia.client.TransactionWriter;
import dev.almadia.testkit.AlmadiaExtension;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

@Tag("integration")
class ListenersTest {
  @RegisterExtension static final AlmadiaExtension ALMADIA = AlmadiaExtension.oneBroker();

  private static final Duration WAIT_MAX = Duration.ofMinutes(2);
  private static final AtomicInteger NAMES = new AtomicInteger();

  /** Each test has its own topic and group of this name. */
  private final String name = "test-" + NAMES.incrementAndGet();

  private final Events events = new Events();

  record Item(int price) {}

  /** What the methods have seen. */
  static final class Events {
    private final BlockingQueue<Object> seen = new LinkedBlockingQueue<>();

    void add(Object event) {
      seen.add(event);
    }

    Object next() throws InterruptedException {
      return Objects.requireNonNull(seen.poll(WAIT_MAX.toSeconds(), TimeUnit.SECONDS), "no event");
    }
  }

  private ApplicationContextRunner application(Class<?> bean) {
    return Applications.connectedTo(ALMADIA.servers())
        .withPropertyValues("spring.application.name=" + name, "topic=" + name)
        .withBean(ObjectMapper.class, ObjectMapper::new)
        .withBean(Events.class, () -> events)
        .withBean(NewTopic.class, () -> new NewTopic(name, 1))
        .withBean("bean", bean);
  }

  private void send(ApplicationContext context, Object payload) {
    context.getBean(AlmadiaTemplate.class).send(name, "key", payload).join();
  }

  private static HealthReport health(ApplicationContext context) {
    return HealthReport.of(
        context.getBean(AlmadiaClient.class), context.getBean(AlmadiaListeners.class));
  }

  private ConsumerOptionsCustomizer reportingFailures() {
    return (group, options) ->
        options.withListener(
            new ConsumerListener() {
              @Override
              public void retried(ConsumedRecord record, int tries, Throwable failure) {
                events.add(failure);
              }
            });
  }

  abstract static class Generic<T> {
    private final Events events;

    Generic(Events events) {
      this.events = events;
    }

    @AlmadiaListener(topics = "${topic}")
    private void handle(ConsumedRecord record, List<T> payload) {
      events.add(Arrays.asList(record.offset(), payload));
    }
  }

  static class Items extends Generic<Item> {
    Items(Events events) {
      super(events);
    }
  }

  @Test
  void aListenerGetsPayloadsAndTombstones() {
    application(Items.class)
        .run(context -> {
          send(context, List.of(new Item(3)));
          send(context, null);

          assertThat(events.next()).isEqualTo(List.of(0L, List.of(new Item(3))));
          assertThat(events.next()).isEqualTo(Arrays.asList(1L, null));
          assertThat(health(context).isUp()).isTrue();
        });
  }

  @Test
  void anUnreadableRecordHoldsItsPartitionAndSaysWhatToDo() {
    application(Items.class)
        .withBean(ConsumerOptionsCustomizer.class, this::reportingFailures)
        .run(context -> {
          send(context, "no JSON");
          send(context, List.of());

          for (int tries = 0; tries < 2; tries++) {
            assertThat((Throwable) events.next())
                .isInstanceOf(PayloadConversionException.class)
                .hasMessageContainingAll("bean.handle", name + "/0@0", "-p 0 --to 1");
          }
          assertThat(health(context).isUp()).isTrue();
          assertThat(health(context).details().toString())
              .contains("stoppedPartitions=[" + name + "/0]");
        });
  }

  @Test
  void aRestartContinuesBehindTheProcessedRecords() {
    ApplicationContextRunner application = application(Items.class);
    application.run(context -> {
      send(context, List.of());
      assertThat(events.next()).isEqualTo(List.of(0L, List.of()));

      context.stop();
      send(context, List.of());
      context.start();

      assertThat(events.next()).isEqualTo(List.of(1L, List.of()));
    });
    application.run(context -> {
      send(context, List.of());
      assertThat(events.next()).isEqualTo(List.of(2L, List.of()));
    });
  }

  interface Handler {
    void handle(String payload) throws IOException;
  }

  static class InTransaction implements Handler {
    private final Events events;

    InTransaction(Events events) {
      this.events = events;
    }

    @Override
    @Transactional
    @AlmadiaListener(topicPattern = "${topic}")
    public void handle(String payload) throws IOException {
      events.add(TransactionSynchronizationManager.isActualTransactionActive());
      throw new IOException(payload);
    }
  }

  /** Without an interface it gets a proxy of its class. */
  static class NotPublic {
    private final Events events;

    NotPublic(Events events) {
      this.events = events;
    }

    @Transactional
    @AlmadiaListener(topics = "${topic}")
    void handle(String payload) throws IOException {
      events.add(TransactionSynchronizationManager.isActualTransactionActive());
      throw new IOException(payload);
    }
  }

  @EnableTransactionManagement
  static class Transactions extends AbstractPlatformTransactionManager {
    @Override
    protected Object doGetTransaction() {
      return new Object();
    }

    @Override
    protected void doBegin(Object transaction, TransactionDefinition definition) {}

    @Override
    protected void doCommit(DefaultTransactionStatus status) {}

    @Override
    protected void doRollback(DefaultTransactionStatus status) {}
  }

  @ParameterizedTest
  @ValueSource(classes = {InTransaction.class, NotPublic.class})
  void callsGoThroughTheProxyAndExceptionsArriveUnwrapped(Class<?> bean) {
    application(bean)
        .withUserConfiguration(Transactions.class)
        .withBean(ConsumerOptionsCustomizer.class, this::reportingFailures)
        .run(context -> {
          send(context, "broken");

          assertThat(AopUtils.isJdkDynamicProxy(context.getBean("bean")))
              .isEqualTo(bean == InTransaction.class);
          assertThat(events.next()).isEqualTo(true);
          assertThat((Throwable) events.next())
              .isInstanceOf(IOException.class)
              .hasMessage("broken");
        });
  }

  static class Pipeline {
    private final AtomicBoolean hasFailed = new AtomicBoolean();
    private final Events events;

    Pipeline(Events events) {
      this.events = events;
    }

    @AlmadiaListener(topics = "${topic}")
    void copy(TransactionWriter output, String payload) {
      output.send("jobs", null, payload);
      if (!hasFailed.getAndSet(true)) {
        throw new IllegalStateException("the first try fails");
      }
    }

    @AlmadiaWorker(topic = "jobs", group = "workers")
    void work(Job job, Item item) {
      events.add(List.of(job.offset(), item));
    }
  }

  @Test
  void aWorkerGetsTheOutputOfAnExactlyOnceListenerOnce() {
    application(Pipeline.class)
        .withBean(NewQueue.class, () -> new NewQueue("workers", "jobs"))
        .withBean("jobs", NewTopic.class, () -> new NewTopic("jobs", 1))
        .run(context -> {
          send(context, new Item(1));
          send(context, new Item(2));

          assertThat(events.next()).isEqualTo(List.of(0L, new Item(1)));
          assertThat(events.next()).isEqualTo(List.of(1L, new Item(2)));
        });
  }

  static class Idle {
    @AlmadiaWorker(topic = "${topic}")
    void work(Job job) {}
  }

  @Test
  void aWorkerWithoutItsQueueFailsTheStart() {
    application(Idle.class)
        .run(context -> assertThat(context).getFailure().hasStackTraceContaining("NewQueue"));
  }

  @Test
  void aWorkerWhoseGroupLacksItsTopicFailsTheStart() {
    application(Idle.class)
        .withBean(NewQueue.class, () -> new NewQueue(name, "another"))
        .run(context -> assertThat(context).getFailure().hasStackTraceContaining("NewQueue"));
  }

  @Test
  void healthIsDownAfterAWorkerHasFailed() {
    application(Idle.class)
        .withBean(NewQueue.class, () -> new NewQueue(name, name))
        .run(context -> {
          ALMADIA.client().admin().queues().delete(name);

          await().atMost(WAIT_MAX).until(() -> !health(context).isUp());

          assertThat(health(context).details().toString()).contains("bean.work", "error");
        });
  }

  /** The method that was started first ends its record only when the other one has stopped. */
  static class TwoMethods implements DisposableBean {
    private final Events events;
    private final AlmadiaClient client;
    private final AlmadiaListeners listeners;

    TwoMethods(Events events, AlmadiaClient client, AlmadiaListeners listeners) {
      this.events = events;
      this.client = client;
      this.listeners = listeners;
    }

    @AlmadiaListener(topics = "${topic}", group = "first")
    void first(ConsumedRecord record) {
      handle("first", record);
    }

    @AlmadiaListener(topics = "${topic}", group = "second")
    void second(ConsumedRecord record) {
      handle("second", record);
    }

    private void handle(String group, ConsumedRecord record) {
      await().atMost(WAIT_MAX).until(listeners::isRunning);
      List<AlmadiaListeners.Running> running = listeners.running();
      if (running.get(0).endpoint().group().equals(group)) {
        events.add("began");
        running.get(1).member().ended().join();
        client.send(record.topic(), "key", "late").join();
        events.add(running.get(0).member().ended().isDone() ? "abandoned" : "finished");
      }
    }

    @Override
    public void destroy() {
      events.add("destroyed");
    }
  }

  @Test
  void allMethodsStopAtOnceAndFinishBeforeTheirBeansAndTheClientClose() throws Exception {
    application(TwoMethods.class)
        .run(context -> {
          send(context, "record");
          assertThat(events.next()).isEqualTo("began");
        });

    assertThat(List.of(events.next(), events.next())).containsExactly("finished", "destroyed");
  }
}
