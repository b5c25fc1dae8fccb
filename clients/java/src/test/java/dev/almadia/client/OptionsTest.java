// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.v1.Codec;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.Filter;
import dev.almadia.v1.OnDataLoss;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Options have constructors of earlier versions, which give later components their defaults. A
 * method that changes one component and uses such a constructor would reset the others.
 */
class OptionsTest {
  /** Defaults, and options that differ from them in every component. */
  static Stream<Arguments> options() {
    return Stream.of(
        Arguments.of(
            ProducerOptions.defaults(),
            new ProducerOptions(
                1,
                Duration.ZERO,
                2,
                Duration.ofSeconds(1),
                Duration.ofSeconds(2),
                true,
                Codec.CODEC_ZSTD,
                new ProducerListener() {},
                false,
                "writer")),
        Arguments.of(
            ConsumerOptions.of("billing", "orders"),
            new ConsumerOptions(
                ConsumeOpen.getDefaultInstance(),
                1 << 16,
                1,
                1,
                Duration.ofSeconds(2),
                false,
                new ConsumerListener() {},
                partition -> {},
                partition -> {})),
        Arguments.of(
            WorkerOptions.of("mail", "jobs"),
            new WorkerOptions(
                "a",
                "b",
                2,
                Duration.ZERO,
                true,
                new WorkerListener() {},
                Duration.ofSeconds(1),
                "c")),
        Arguments.of(
            ReadOptions.defaults(),
            new ReadOptions(
                OnDataLoss.ON_DATA_LOSS_SKIP,
                Filter.newBuilder().setKeyPrefix(ByteString.copyFromUtf8("a")).build(),
                Duration.ofSeconds(1),
                false)));
  }

  @ParameterizedTest
  @MethodSource("options")
  void aMethodThatChangesOneComponentKeepsAllOthers(Record defaults, Record options)
      throws Exception {
    List<Method> methods =
        Arrays.stream(options.getClass().getMethods())
            .filter(method -> method.getName().startsWith("with"))
            .toList();
    int tried = 0;
    for (RecordComponent component : options.getClass().getRecordComponents()) {
      Object value = component.getAccessor().invoke(options);
      assertThat(value)
          .as("this test needs another value of %s than the default", component.getName())
          .isNotEqualTo(component.getAccessor().invoke(defaults));
      String name = component.getName();
      String with = "with" + name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1);
      for (Method method : methods) {
        if (method.getName().equals(with)) {
          assertThat(method.invoke(options, value)).as(with).isEqualTo(options);
          tried++;
        }
      }
    }
    assertThat(tried).isPositive();
  }

  @Test
  void clientOptionsHaveDefaultsAndBounds() {
    ClientOptions options = ClientOptions.to("a:1,b:2").build();
    assertThat(options.servers()).hasSize(2);
    assertThat(options.timeout()).isEqualTo(Duration.ofSeconds(10));
    ClientOptions changed =
        options.toBuilder()
            .name("billing")
            .timeout(Duration.ofSeconds(1))
            .keepAlive(Duration.ofSeconds(20), Duration.ofSeconds(2))
            .build();
    assertThat(changed.name()).isEqualTo("billing");
    assertThat(changed.toBuilder().build().pingInterval()).isEqualTo(Duration.ofSeconds(20));
    assertThat(options.pingInterval()).as("is not changed").isEqualTo(Duration.ofSeconds(10));

    ClientOptions.Builder builder = options.toBuilder();
    assertThatThrownBy(() -> builder.keepAlive(Duration.ofSeconds(9), Duration.ofSeconds(1)))
        .hasMessageContaining("10 s");
    assertThatThrownBy(() -> builder.timeout(Duration.ZERO)).hasMessageContaining("1 ms");
    assertThatThrownBy(() -> builder.name("")).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> ClientOptions.to(List.of())).hasMessageContaining("1 to 100");
  }

  @Test
  void listenersOfTheClientHearWhereOptionsNameNone() {
    ProducerListener ofClient = new ProducerListener() {};
    ProducerListener own = new ProducerListener() {};
    ClientOptions options = ClientOptions.to("a:1").producerListener(ofClient).build();
    ProducerOptions plain = ProducerOptions.defaults();
    assertThat(options.withListener(plain).listener()).isSameAs(ofClient);
    assertThat(options.withListener(plain.withListener(own)).listener()).isSameAs(own);
  }

  @Test
  void memberTimesEndWhereTheBrokersLimitIs() {
    ConsumerOptions options = ConsumerOptions.of("g", "t");
    Duration hour = Duration.ofHours(1);

    assertThat(options.withResumeWindow(hour).membership().getResumeWindowMs())
        .isEqualTo(3_600_000);
    assertThatThrownBy(() -> options.withResumeWindow(hour.plusMillis(1)))
        .hasMessageContaining("0 to 1 h");
    assertThatThrownBy(() -> options.withRevokeTimeout(hour.plusMillis(1)))
        .hasMessageContaining("0 to 1 h");
  }

  @Test
  void localTimesKeepTheirReleasedRangeAndNameIt() {
    ProducerOptions producer = ProducerOptions.defaults();
    ConsumerOptions consumer = ConsumerOptions.of("g", "t");
    Duration below = Duration.ofHours(2).minusMillis(1);

    assertThat(producer.withTimeouts(below, below.plusHours(23)).ackTimeout()).isEqualTo(below);
    assertThat(consumer.withCommitInterval(below).commitInterval()).isEqualTo(below);
    assertThatThrownBy(() -> producer.withTimeouts(Duration.ofHours(2), below))
        .hasMessageContaining("below 2 h");
    assertThatThrownBy(() -> producer.withTimeouts(below, Duration.ofHours(25)))
        .hasMessageContaining("below 25 h");
    assertThatThrownBy(() -> consumer.withCommitInterval(Duration.ofHours(2)))
        .hasMessageContaining("below 2 h");
  }
}
