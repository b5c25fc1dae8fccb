// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;
import tools.jackson.databind.json.JsonMapper;

/** Converts Protobuf messages by their binary form, and all else with the application's mapper. */
final class DefaultPayloadConverter implements PayloadConverter {
  /** The first use looks for the mapper, so an application without JSON payloads needs none. */
  private final Supplier<PayloadConverter> json;

  DefaultPayloadConverter(BeanFactory beans, Environment environment) {
    this.json = SingletonSupplier.of(() -> findMapper(beans, environment));
  }

  @Override
  public ByteString write(Object payload) throws IOException {
    return payload instanceof MessageLite message
        ? message.toByteString()
        : json.get().write(payload);
  }

  @Override
  public ValueReader readerFor(Type type) {
    if (type instanceof Class<?> raw && MessageLite.class.isAssignableFrom(raw)) {
      return parserOf(raw)::parseFrom;
    }
    return json.get().readerFor(type);
  }

  private static Parser<?> parserOf(Class<?> type) {
    try {
      return ((MessageLite) type.getMethod("getDefaultInstance").invoke(null)).getParserForType();
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(type.getName() + " is no generated Protobuf message", e);
    }
  }

  /** Of two mappers, it takes the one that Spring Boot takes for HTTP. */
  private static PayloadConverter findMapper(BeanFactory beans, Environment environment) {
    PayloadConverter jackson3 =
        isPresent("tools.jackson.databind.json.JsonMapper") ? Jackson3.find(beans) : null;
    String preferred = environment.getProperty("spring.http.converters.preferred-json-mapper");
    if (jackson3 != null && !"jackson2".equals(preferred)) {
      return jackson3;
    }
    PayloadConverter jackson2 =
        isPresent("com.fasterxml.jackson.databind.ObjectMapper") ? Jackson2.find(beans) : null;
    if (jackson2 == null) {
      throw new IllegalStateException(
          "the application has no Jackson mapper for JSON payloads; add spring-boot-starter-json, or a PayloadConverter bean");
    }
    return jackson2;
  }

  private static boolean isPresent(String className) {
    return ClassUtils.isPresent(className, DefaultPayloadConverter.class.getClassLoader());
  }

  /** The JVM loads this class only if the application has Jackson 3. */
  private record Jackson3(JsonMapper mapper) implements PayloadConverter {
    static @Nullable PayloadConverter find(BeanFactory beans) {
      JsonMapper mapper = beans.getBeanProvider(JsonMapper.class).getIfAvailable();
      return mapper == null ? null : new Jackson3(mapper);
    }

    @Override
    public ByteString write(Object payload) {
      return ByteString.copyFrom(mapper.writeValueAsBytes(payload));
    }

    @Override
    public ValueReader readerFor(Type type) {
      var reader = mapper.readerFor(mapper.constructType(type));
      return value -> reader.readValue(value.toByteArray());
    }
  }

  /** The JVM loads this class only if the application has Jackson 2. */
  private record Jackson2(ObjectMapper mapper) implements PayloadConverter {
    static @Nullable PayloadConverter find(BeanFactory beans) {
      ObjectMapper mapper = beans.getBeanProvider(ObjectMapper.class).getIfAvailable();
      return mapper == null ? null : new Jackson2(mapper);
    }

    @Override
    public ByteString write(Object payload) throws IOException {
      return ByteString.copyFrom(mapper.writeValueAsBytes(payload));
    }

    @Override
    public ValueReader readerFor(Type type) {
      var reader = mapper.readerFor(mapper.constructType(type));
      return value -> reader.readValue(value.toByteArray());
    }
  }
}
