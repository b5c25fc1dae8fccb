// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.config.FreePorts;
import dev.almadia.broker.loopback.Direction;
import dev.almadia.broker.loopback.LoopbackNetwork;
import dev.almadia.broker.loopback.PeerDoors;
import dev.almadia.broker.loopback.Trouble;
import dev.almadia.broker.loopback.WriteDetector;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Gives a site's brokers their addresses in a {@link LoopbackNetwork}. */
final class LoopbackHosts implements HostNetwork {
  /** A broker's own addresses, and the doors of its clients. */
  private record Addresses(
      Endpoint grpc,
      Endpoint grpcDoor,
      Endpoint kafka,
      Endpoint kafkaDoor,
      Endpoint internal,
      Endpoint http) {}

  private final LoopbackNetwork network = new LoopbackNetwork();
  private final Map<Integer, Addresses> addresses = new ConcurrentHashMap<>();
  private final Path doors;
  private Map<String, String> environment = Map.of();

  LoopbackHosts(Path scratch) {
    doors = scratch.resolve("doors");
  }

  @Override
  public String text() {
    return "on loopback";
  }

  @Override
  public synchronized void add(int broker) {
    try {
      Endpoint grpc = FreePorts.reserve();
      Endpoint kafka = FreePorts.reserve();
      Endpoint internal = FreePorts.reserve();
      network.add(broker, internal);
      addresses.put(
          broker,
          new Addresses(
              grpc,
              network.addClientDoor(broker, grpc, () -> WriteDetector.NONE),
              kafka,
              network.addClientDoor(broker, kafka, () -> WriteDetector.NONE),
              internal,
              FreePorts.reserve()));
      environment = PeerDoors.export(doors);
    } catch (IOException e) {
      throw new SiteException("no ports for broker " + broker, e);
    }
  }

  private Addresses of(int broker) {
    Addresses found = addresses.get(broker);
    if (found == null) {
      throw new IllegalArgumentException("no broker " + broker);
    }
    return found;
  }

  @Override
  public String address(int broker) {
    return of(broker).grpcDoor().toString();
  }

  @Override
  public String kafkaAddress(int broker) {
    return of(broker).kafkaDoor().toString();
  }

  @Override
  public String internalAddress(int broker) {
    return of(broker).internal().toString();
  }

  @Override
  public String httpAddress(int broker) {
    return of(broker).http().toString();
  }

  @Override
  public String clientsHost() {
    return "127.0.0.1";
  }

  @Override
  public List<String> flags(int broker) {
    return List.of(
        "--listen",
        of(broker).grpc().toString(),
        "--advertise",
        address(broker),
        "--internal-listen",
        internalAddress(broker),
        "--kafka-listen",
        of(broker).kafka().toString(),
        "--set",
        "kafka-advertise=" + kafkaAddress(broker),
        "--http-listen",
        httpAddress(broker));
  }

  @Override
  public List<String> entry(int broker) {
    return List.of();
  }

  @Override
  public synchronized Map<String, String> environment() {
    return environment;
  }

  @Override
  public boolean canDelay() {
    return true;
  }

  @Override
  public boolean canDegrade() {
    return false;
  }

  @Override
  public void cut(int from, int to) {
    network.trouble(new Direction(from, to), Trouble.CUT);
  }

  @Override
  public void degrade(int from, int to, double loss, int delayMillis, int jitterMillis) {
    if (loss > 0) {
      throw new IllegalArgumentException("a stream cannot lose packets");
    }
    network.trouble(new Direction(from, to), new Trouble(false, delayMillis, jitterMillis));
  }

  @Override
  public void heal() {
    network.heal();
  }

  @Override
  public void close() {
    network.close();
  }
}
