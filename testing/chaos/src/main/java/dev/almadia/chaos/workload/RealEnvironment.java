// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.HostAndPort;
import dev.almadia.history.PartitionId;
import dev.almadia.history.check.Anomaly;
import dev.almadia.simulation.kernel.SimClock;
import dev.almadia.simulation.kernel.SimProcess;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.ClientEnvironment;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.GetTopicResponse;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The client environment for real brokers. Each client has its own connections. All methods and
 * responses run on the {@link RealTime} thread.
 */
final class RealEnvironment implements ClientEnvironment {
  /** A machine that is busy with brokers that start may keep a thread waiting for seconds. */
  private static final long LATE_MILLIS_MAX = 15_000;

  /** Only the first violations are kept, because later ones mostly follow from them. */
  private static final int BROKEN_MAX = 50;

  private static final long ASK_MILLIS = 1_000;
  private static final long CLOSE_MILLIS_MAX = 3_000;

  private final WorkloadContext context;
  private final RealTime time;
  private final SimRandom random;
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final List<Anomaly> broken = new ArrayList<>();

  /** By topic id: brokers that know it. */
  private final Map<Long, Set<Integer>> knowing = new HashMap<>();

  /** By broker: to ask what it knows. */
  private final Map<Integer, ManagedChannel> lookouts = new HashMap<>();

  private int clients;

  RealEnvironment(WorkloadContext context, RealTime time, SimRandom random) {
    this.context = context;
    this.time = time;
    this.random = random;
  }

  @Override
  public SimProcess newClient() {
    clients++;
    int number = clients;
    SimClock clock = new SimClock(0, 0);
    clock.jumpMillis(System.currentTimeMillis() - clock.wallMillis(time.nowNanos()));
    return new SimProcess(
        -number,
        time.loop(),
        random.split("client", number),
        clock,
        thrown -> broken("G12", "no client breaks", "client " + number + ": " + told(thrown)));
  }

  private static String told(Throwable thrown) {
    StackTraceElement[] stack = thrown.getStackTrace();
    return thrown + (stack.length == 0 ? "" : " at " + stack[0]);
  }

  @Override
  public ManagedChannel channel(SimProcess client, int broker) {
    return open(broker);
  }

  private ManagedChannel open(int broker) {
    String address = context.addresses().get(broker);
    if (address == null) {
      throw new IllegalArgumentException("no broker " + broker);
    }
    // The channel goes to the first broker. With others listed, a failed handshake is not final.
    List<HostAndPort> servers = new ArrayList<>(context.options().servers());
    Collections.rotate(servers, -servers.indexOf(HostAndPort.parse(address)));
    ManagedChannel made =
        new OnWorkloadThread(
            AlmadiaClient.openChannel(context.options().withServers(servers)), time);
    channels.add(made);
    return made;
  }

  @Override
  public Deadline.Ticker ticker(SimProcess client) {
    return Deadline.getSystemTicker();
  }

  @Override
  public long nowNanos() {
    return time.nowNanos();
  }

  @Override
  public List<Integer> brokers() {
    return List.copyOf(context.addresses().keySet());
  }

  @Override
  public boolean isBroker(long id) {
    return id == (int) id && context.addresses().containsKey((int) id);
  }

  @Override
  public int activeBrokers() {
    return context.addresses().size();
  }

  @Override
  public long lateMillisMax() {
    return LATE_MILLIS_MAX;
  }

  @Override
  public boolean skipsTurn() {
    return context.pace().skipsTurn();
  }

  @Override
  public String prefix() {
    return context.prefix();
  }

  @Override
  public OptionalLong topicId(String topic) {
    return OptionalLong.empty();
  }

  /** Asks those that did not know it yet; the answers count when this is called again. */
  @Override
  public boolean isKnownEverywhere(Topic made) {
    Set<Integer> known = knowing.computeIfAbsent(made.getTopicId(), id -> new HashSet<>());
    if (known.containsAll(context.addresses().keySet())) {
      return true;
    }
    for (int broker : context.addresses().keySet()) {
      if (!known.contains(broker)) {
        ask(broker, made, known);
      }
    }
    return false;
  }

  private void ask(int broker, Topic made, Set<Integer> known) {
    ManagedChannel channel = lookouts.computeIfAbsent(broker, this::open);
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      channel.resetConnectBackoff();
    }
    TopicServiceGrpc.newStub(channel)
        .withDeadlineAfter(ASK_MILLIS, TimeUnit.MILLISECONDS)
        .getTopic(
            GetTopicRequest.newBuilder().setTopic(made.getTopic()).build(),
            new StreamObserver<GetTopicResponse>() {
              @Override
              public void onNext(GetTopicResponse answer) {
                if (answer.getTopic().getTopicId() == made.getTopicId()) {
                  known.add(broker);
                }
              }

              @Override
              public void onError(Throwable error) {
                // It is asked again.
              }

              @Override
              public void onCompleted() {
                // All was said.
              }
            });
  }

  @Override
  public void acknowledged(PartitionId partition, long firstOffset, int records) {
    // Nobody can look into the disks of real brokers at once; the history is judged in the end.
  }

  @Override
  public void broken(String guarantee, String rule, String text) {
    if (broken.size() < BROKEN_MAX) {
      broken.add(new Anomaly(rule, guarantee, text, List.of()));
    }
  }

  List<Anomaly> broken() {
    return List.copyOf(broken);
  }

  @Override
  public boolean runUntil(long millisMax, BooleanSupplier holds) {
    return time.runUntil(millisMax, holds);
  }

  void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    // What is under way hears of it on this thread.
    boolean _ =
        time.runUntil(
            CLOSE_MILLIS_MAX, () -> channels.stream().allMatch(ManagedChannel::isTerminated));
  }
}
