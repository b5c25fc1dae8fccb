// SPDX-License-Identifier: Apache-2.0
package dev.almadia.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import dev.almadia.v1.Record;
import java.lang.reflect.Type;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.ParameterizedTypeReference;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

class PayloadsTest {
  record Item(int unitPrice) {}

  private static final Type ITEMS = new ParameterizedTypeReference<List<Item>>() {}.getType();

  private static ApplicationContextRunner withMappers(boolean hasJackson2, boolean hasJackson3) {
    ApplicationContextRunner application = Applications.withoutBrokers();
    if (hasJackson2) {
      application = application.withBean(ObjectMapper.class, ObjectMapper::new);
    }
    JsonMapper snakeCase =
        JsonMapper.builder().propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE).build();
    return hasJackson3 ? application.withBean(JsonMapper.class, () -> snakeCase) : application;
  }

  private static void assertRoundTrip(
      ApplicationContextRunner application, Object payload, Type type, ByteString value) {
    application.run(context -> {
      assertThat(context.getBean(AlmadiaTemplate.class).record("k", payload).getValue())
          .isEqualTo(value);
      assertThat(Payloads.readerFor(type, context.getBean(PayloadConverter.class)).read(value))
          .isEqualTo(payload);
    });
  }

  private static void assertJson(ApplicationContextRunner application, String json) {
    assertRoundTrip(application, List.of(new Item(3)), ITEMS, ByteString.copyFromUtf8(json));
  }

  @Test
  void textBytesAndMessagesNeedNoMapper() {
    ApplicationContextRunner application = withMappers(false, false);
    ByteString value = ByteString.copyFromUtf8("grüß");
    assertRoundTrip(application, "grüß", String.class, value);
    assertRoundTrip(application, value.toByteArray(), byte[].class, value);
    assertRoundTrip(application, value, ByteString.class, value);
    Timestamp message = Timestamp.newBuilder().setSeconds(7).build();
    assertRoundTrip(application, message, Timestamp.class, message.toByteString());
  }

  @Test
  void eitherMapperConvertsGenericTypes() {
    assertJson(withMappers(true, false), "[{\"unitPrice\":3}]");
    assertJson(withMappers(false, true), "[{\"unit_price\":3}]");
  }

  @Test
  void takesTheMapperThatSpringBootPrefers() {
    assertJson(withMappers(true, true), "[{\"unit_price\":3}]");
    assertJson(
        withMappers(true, true)
            .withPropertyValues("spring.http.converters.preferred-json-mapper=jackson2"),
        "[{\"unitPrice\":3}]");
  }

  @Test
  void nullIsATombstone() {
    withMappers(false, false)
        .run(context ->
            assertThat(context.getBean(AlmadiaTemplate.class).record(null, null))
                .isEqualTo(Record.getDefaultInstance()));
  }

  @Test
  void anObjectWithoutAMapperIsNotSent() {
    withMappers(false, false)
        .run(context ->
            assertThatThrownBy(
                    () -> context.getBean(AlmadiaTemplate.class).send("t", "k", new Item(3)))
                .isInstanceOf(PayloadConversionException.class)
                .hasMessageContaining("no Jackson mapper"));
  }
}
