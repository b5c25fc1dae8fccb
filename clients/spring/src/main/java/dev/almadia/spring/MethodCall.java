// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.Job;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.Assert;
import org.springframework.util.ReflectionUtils;

/** Calls a listener's or a worker's method for a record, through the bean's proxy. Thread-safe. */
final class MethodCall {
  /** The index of a parameter that the method does not have. */
  private static final int ABSENT = -1;

  private final BeanMethod source;
  private final Object bean;
  private final Method invocable;
  private final List<Class<?>> parameters;
  private final int payloadIndex;
  private final PayloadConverter.@Nullable ValueReader reader;

  /**
   * Checks the method's signature.
   *
   * @param offered the types that the method may take beside its payload
   */
  MethodCall(BeanMethod source, Object bean, List<Class<?>> offered, PayloadConverter converter) {
    Method method = source.method();
    Assert.isTrue(
        method.getReturnType() == void.class
            && !AnnotatedElementUtils.hasAnnotation(method, Async.class)
            && !AnnotatedElementUtils.hasAnnotation(source.beanClass(), Async.class),
        "it must return void and not be @Async, because its record counts as processed when it returns");
    // Such a method would run on the proxy itself, whose fields are null.
    Assert.isTrue(
        !AopUtils.isCglibProxy(bean) || !Modifier.isFinal(method.getModifiers()),
        "it must not be final, because its bean has a proxy");
    this.source = source;
    this.bean = bean;
    this.invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
    ReflectionUtils.makeAccessible(invocable);
    this.parameters = List.of(method.getParameterTypes());
    this.payloadIndex = findPayload(parameters, offered);
    this.reader = payloadIndex == ABSENT ? null : Payloads.readerFor(payloadType(), converter);
  }

  private static int findPayload(List<Class<?>> parameters, List<Class<?>> offered) {
    List<Class<?>> others = parameters.stream().filter(type -> !offered.contains(type)).toList();
    Assert.isTrue(
        others.size() <= 1 && others.stream().noneMatch(MethodCall::belongsToClient),
        () ->
            "it can take one payload, and beside that only "
                + offered.stream().map(Class::getSimpleName).collect(Collectors.joining(" and ")));
    return others.isEmpty() ? ABSENT : parameters.indexOf(others.get(0));
  }

  /** A parameter of such a type is a mistake, and no value would be a payload for it. */
  private static boolean belongsToClient(Class<?> type) {
    return type == Record.class || type.getPackageName().equals(Job.class.getPackageName());
  }

  private Type payloadType() {
    return GenericTypeResolver.resolveType(
        source.method().getGenericParameterTypes()[payloadIndex], source.beanClass());
  }

  boolean takes(Class<?> type) {
    return parameters.contains(type);
  }

  /**
   * Calls the method, and throws what it throws.
   *
   * @param place names the record in an error, with the remedy
   * @param offers an object of each offered type that the method takes
   */
  void call(Record record, Supplier<Place> place, Object... offers) throws Exception {
    @Nullable Object[] arguments = new Object[parameters.size()];
    for (int i = 0; i < arguments.length; i++) {
      arguments[i] = i == payloadIndex ? read(record, place) : pick(parameters.get(i), offers);
    }
    try {
      invocable.invoke(bean, arguments);
    } catch (InvocationTargetException e) {
      ReflectionUtils.rethrowException(e.getTargetException());
    }
  }

  private static Object pick(Class<?> type, Object[] offers) {
    return Arrays.stream(offers).filter(type::isInstance).findFirst().orElseThrow();
  }

  private @Nullable Object read(Record record, Supplier<Place> place) {
    try {
      Object payload =
          record.hasValue() ? Objects.requireNonNull(reader).read(record.getValue()) : null;
      Assert.isTrue(
          payload != null || !parameters.get(payloadIndex).isPrimitive(), "the payload is null");
      return payload;
    } catch (IOException | RuntimeException e) {
      Place at = place.get();
      throw new PayloadConversionException(
          String.format(
              "%s cannot read %s as %s. %s",
              source, at.record(), payloadType().getTypeName(), at.remedy()),
          e);
    }
  }

  /** Says which record cannot be read, and what to do about it. */
  record Place(String record, String remedy) {
    static Place of(String group, ConsumedRecord record) {
      return new Place(
          record.topic() + "/" + record.partition() + "@" + record.offset(),
          String.format(
              "Fix the method, or skip the record: almadia groups seek %s %s -p %s --to %s",
              group, record.topic(), record.partition(), record.offset() + 1));
    }

    static Place of(Job job) {
      return new Place(
          "job " + job,
          "It runs again, as often as its queue allows. Fix the method, or end the job with almadia queues reject");
    }
  }
}
