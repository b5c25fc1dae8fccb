// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.ExactlyOnceConsumer;
import dev.almadia.client.GroupConsumer;
import dev.almadia.client.Job;
import dev.almadia.client.TransactionWriter;
import dev.almadia.client.Worker;
import dev.almadia.client.WorkerOptions;
import java.util.List;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.env.Environment;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;

/** Turns annotated methods into endpoints. */
final class EndpointFactory {
  private final ConfigurableListableBeanFactory beans;
  private final Environment environment;
  private final AlmadiaClient client;
  private final PayloadConverter converter;

  /** Only one check of a queue waits for brokers that are down. Under the lock of the start. */
  private boolean areBrokersDown;

  EndpointFactory(
      ConfigurableListableBeanFactory beans,
      Environment environment,
      AlmadiaClient client,
      PayloadConverter converter) {
    this.beans = beans;
    this.environment = environment;
    this.client = client;
    this.converter = converter;
  }

  /** Returns the application's endpoints, or throws an error that names a faulty method. */
  List<Endpoint> createAll() {
    List<Endpoint> endpoints = BeanMethod.findAll(beans).stream().map(this::create).toList();
    endpoints.stream()
        .filter(Endpoint::hasDefaultGroup)
        .forEach(endpoint -> checkAloneInGroup(endpoint, endpoints));
    return endpoints;
  }

  /** Two methods in one group divide the records, which must not happen by a default. */
  private static void checkAloneInGroup(Endpoint endpoint, List<Endpoint> all) {
    List<BeanMethod> methods =
        all.stream()
            .filter(it -> it.group().equals(endpoint.group()))
            .map(Endpoint::method)
            .toList();
    Assert.state(
        methods.size() == 1,
        () ->
            String.format(
                "cannot use the method %s: set its group, because %s would share the group '%s'",
                endpoint.method(), methods, endpoint.group()));
  }

  private Endpoint create(BeanMethod method) {
    Object bean = beans.getBean(method.beanName());
    try {
      return method.annotation() instanceof AlmadiaListener listener
          ? listener(method, bean, listener)
          : worker(method, bean, (AlmadiaWorker) method.annotation());
    } catch (RuntimeException e) {
      throw new IllegalStateException("cannot use the method " + method + ": " + e.getMessage(), e);
    }
  }

  private Endpoint listener(BeanMethod method, Object bean, AlmadiaListener listener) {
    var call =
        new MethodCall(
            method, bean, List.of(ConsumedRecord.class, TransactionWriter.class), converter);
    boolean isExactlyOnce = call.takes(TransactionWriter.class);
    ConsumerOptions options = consumerOptions(listener, isExactlyOnce);
    return new Endpoint(
        method,
        options.membership().getGroup(),
        resolve(listener.group()).isEmpty(),
        () -> isExactlyOnce ? startExactlyOnce(options, call) : startConsumer(options, call));
  }

  private ConsumerOptions consumerOptions(AlmadiaListener listener, boolean isExactlyOnce) {
    String group = group(listener.group());
    String[] topics =
        StringUtils.tokenizeToStringArray(resolve(String.join(",", listener.topics())), ",");
    String pattern = resolve(listener.topicPattern());
    Assert.isTrue((topics.length == 0) != pattern.isEmpty(), "set either topics or topicPattern");
    ConsumerOptions options =
        pattern.isEmpty()
            ? ConsumerOptions.of(group, topics)
            : ConsumerOptions.matching(group, pattern);
    String threads = resolve(listener.threads());
    if (!threads.isEmpty()) {
      options = options.withThreads(Integer.parseInt(threads));
      Assert.isTrue(
          !isExactlyOnce || options.threads() == 1,
          "it has one thread, because it takes a TransactionWriter; leave out threads");
    }
    for (var customizer : ordered(ConsumerOptionsCustomizer.class)) {
      options = customizer.customize(group, options);
    }
    return options;
  }

  private Endpoint.Member startConsumer(ConsumerOptions options, MethodCall call) {
    String group = options.membership().getGroup();
    GroupConsumer consumer =
        client.consumer(
            options,
            record -> call.call(record.record(), () -> MethodCall.Place.of(group, record), record));
    return new Endpoint.Member(consumer.ended(), consumer::stoppedPartitions, consumer::close);
  }

  private Endpoint.Member startExactlyOnce(ConsumerOptions options, MethodCall call) {
    String group = options.membership().getGroup();
    ExactlyOnceConsumer consumer =
        client.exactlyOnce(
            options,
            (record, output) ->
                call.call(
                    record.record(), () -> MethodCall.Place.of(group, record), record, output));
    return new Endpoint.Member(consumer.ended(), consumer::stoppedPartitions, consumer::close);
  }

  private Endpoint worker(BeanMethod method, Object bean, AlmadiaWorker worker) {
    var call = new MethodCall(method, bean, List.of(Job.class), converter);
    WorkerOptions options = workerOptions(worker);
    return new Endpoint(
        method,
        options.group(),
        resolve(worker.group()).isEmpty(),
        () -> startWorker(options, call));
  }

  private WorkerOptions workerOptions(AlmadiaWorker worker) {
    String group = group(worker.group());
    String topic = resolve(worker.topic());
    Assert.hasLength(topic, "set its topic");
    WorkerOptions options = WorkerOptions.of(group, topic);
    String threads = resolve(worker.threads());
    if (!threads.isEmpty()) {
      options = options.withThreads(Integer.parseInt(threads));
    }
    String jobTimeout = resolve(worker.jobTimeout());
    if (!jobTimeout.isEmpty()) {
      options = options.withJobTimeout(DurationStyle.detectAndParse(jobTimeout));
    }
    for (var customizer : ordered(WorkerOptionsCustomizer.class)) {
      options = customizer.customize(group, options);
    }
    return options;
  }

  private Endpoint.Member startWorker(WorkerOptions options, MethodCall call) {
    checkQueue(options);
    Worker worker =
        client.worker(options, job -> call.call(job.record(), () -> MethodCall.Place.of(job), job));
    return new Endpoint.Member(worker.ended(), List::of, worker::close);
  }

  /** A worker without its queue would end at once. It reports all other failures itself. */
  private void checkQueue(WorkerOptions options) {
    boolean isMissing;
    try {
      isMissing =
          !areBrokersDown
              && client.admin().queues().get(options.group()).getQueuesList().stream()
                  .noneMatch(queue -> queue.getTopic().equals(options.topic()));
    } catch (AlmadiaException e) {
      areBrokersDown = e.isTransient();
      isMissing = e.reason().equals("QUEUE_NOT_FOUND");
    }
    Assert.state(
        !isMissing,
        () ->
            String.format(
                "no queue group '%s' has the topic '%s'; create it with one NewQueue bean for all its topics, or with almadia queues",
                options.group(), options.topic()));
  }

  private String group(String attribute) {
    String named = resolve(attribute);
    String group = named.isEmpty() ? environment.getProperty("spring.application.name", "") : named;
    Assert.hasLength(group, "set its group, or the property spring.application.name");
    return group;
  }

  private String resolve(String attribute) {
    return environment.resolveRequiredPlaceholders(attribute).strip();
  }

  private <T> List<T> ordered(Class<T> type) {
    return beans.getBeanProvider(type).orderedStream().toList();
  }
}
