// SPDX-License-Identifier: Apache-2.0
package dev.almadia.benchmarks;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImages;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.Principals;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.Binding;
import dev.almadia.v1.Permission;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/** Checks rights among 10,000 bindings of 10 patterns each, and replays their grants. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class AccessBenchmark {
  private static final int BINDINGS = 10_000;

  /** A call whose topic is still in bytes, as in a request. */
  private record Call(Caller caller, ByteString topic) {}

  private final List<byte[]> log = new ArrayList<>();
  private final List<Call> calls = new ArrayList<>();
  private AccessImage access = AccessImage.EMPTY;
  private int next;

  /** Makes the grants and the calls. A sixth of the calls is denied. */
  @Setup
  public void make() throws InvalidProtocolBufferException {
    for (int i = 0; i < BINDINGS; i++) {
      Binding.Builder binding =
          Binding.newBuilder().setPrincipal(principal(i)).setRole(AccessRole.ACCESS_ROLE_WRITER);
      for (int k = 0; k < 5; k++) {
        binding
            .addTopicPatterns("team-" + i + ".orders-" + k)
            .addTopicPatterns("team-" + i + ".events-" + k + ".*");
      }
      log.add(
          MetadataCommand.newBuilder()
              .setChangeAccess(ChangeAccess.newBuilder().addPutBindings(binding))
              .build()
              .toByteArray());
      Caller caller =
          new Caller(Caller.Kind.CERTIFICATE, principal(i), List.of(), "", Caller.NEVER);
      calls.add(
          new Call(caller, ByteString.copyFromUtf8("team-" + i + ".events-" + i % 6 + ".eu")));
    }
    Collections.shuffle(calls, new Random(1));
    access = replay().access();
  }

  private static String principal(int number) {
    return Principals.normalize("service-" + number);
  }

  /** A check for one of 100 active principals. */
  @Benchmark
  public boolean checkFewCallers() {
    return checkNext(100);
  }

  /** A check for any of the principals. */
  @Benchmark
  public boolean checkAllCallers() {
    return checkNext(BINDINGS);
  }

  private boolean checkNext(int callers) {
    next = (next + 1) % callers;
    Call call = calls.get(next);
    return access.allows(
        call.caller(), Permission.PERMISSION_TOPIC_WRITE, call.topic().toStringUtf8());
  }

  /** Parses and applies all grants, as a starting broker does. */
  @Benchmark
  @OutputTimeUnit(TimeUnit.MILLISECONDS)
  public MetadataImage replay() throws InvalidProtocolBufferException {
    MetadataImage image = MetadataImage.EMPTY;
    for (byte[] entry : log) {
      image =
          MetadataImages.apply(image, image.revision() + 1, MetadataCommand.parseFrom(entry))
              .image();
    }
    return image;
  }
}
