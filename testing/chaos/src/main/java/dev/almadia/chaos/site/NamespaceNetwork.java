// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import dev.almadia.broker.loopback.Direction;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Gives each broker its own network namespace and address. A bridge in a further namespace, outside
 * the host's firewall, connects the brokers and the host.
 *
 * <p>A fault changes the sender's neighbour entry for the receiver. With the sender's own MAC
 * address, the bridge drops the packets. With an address of the {@link PacketRelay}, they are
 * delayed or lost. This works per direction and on open connections, notifies neither end, and
 * needs only {@code ip}. Other traffic runs at full speed.
 */
final class NamespaceNetwork implements HostNetwork {
  /** Its device, in its namespace. */
  static final String BRIDGE = "hub";

  private static final String PORT = "9400";
  private static final String INTERNAL_PORT = "9401";
  private static final String HTTP_PORT = "9402";
  private static final String KAFKA_PORT = "9092";

  /** This machine has this address in the brokers' subnet, above those of all brokers. */
  private static final int CLIENTS_ADDRESS = 254;

  private static final int NAME_CHARS = 8;

  private final CleanupLog cleanupLog;
  private final String name;
  private final String subnet;
  private final Optional<PacketRelay> relay;

  /** Ways whose receiver has not its true hardware address. */
  private final Set<Direction> harmed = new HashSet<>();

  private NamespaceNetwork(CleanupLog cleanupLog, String name, String subnet) {
    this.cleanupLog = cleanupLog;
    this.name = name;
    this.subnet = subnet;
    makeBridge();
    relay = PacketRelay.open(cleanupLog, name, namespace("bridge"));
  }

  /** Why this machine has none for us, and what would help. */
  static Optional<String> missing() {
    if (!Files.isDirectory(Path.of("/proc/self/ns"))) {
      return Optional.of("network namespaces need Linux");
    }
    if (!"root".equals(System.getProperty("user.name"))) {
      return Optional.of("network namespaces need root (run it with sudo)");
    }
    for (String program : List.of("ip", "nsenter")) {
      if (!Shell.has(program)) {
        return Optional.of("no command " + program + " (Debian: apt install iproute2 util-linux)");
      }
    }
    if (!Shell.succeeds("unshare", "--net", "true")) {
      return Optional.of("this machine does not let us make network namespaces (a container?)");
    }
    return Optional.empty();
  }

  static NamespaceNetwork open(CleanupLog cleanupLog) {
    String name = cleanupLog.name().substring(0, NAME_CHARS);
    List<String> routes = Shell.run("ip", "-4", "route", "show", "table", "all").lines().toList();
    String subnet = FreeSubnet.choose(routes, (int) ProcessHandle.current().pid());
    return new NamespaceNetwork(cleanupLog, name, subnet);
  }

  private void makeBridge() {
    String bridge = makeNamespace("bridge");
    Shell.run("ip", "-n", bridge, "link", "add", BRIDGE, "type", "bridge", "forward_delay", "0");
    Shell.run("ip", "-n", bridge, "link", "set", BRIDGE, "up");
    String link = link(CLIENTS);
    cleanupLog.note(new HostResource(HostResource.Kind.LINK, link));
    Shell.run(
        "ip",
        "link",
        "add",
        link,
        "address",
        hardware(0, CLIENTS, CLIENTS),
        "type",
        "veth",
        "peer",
        "name",
        "clients",
        "netns",
        bridge);
    Shell.run("ip", "address", "add", host(CLIENTS) + "/24", "dev", link);
    Shell.run("ip", "link", "set", link, "up");
    Shell.run("ip", "-n", bridge, "link", "set", "clients", "master", BRIDGE, "up");
  }

  private String makeNamespace(String suffix) {
    String namespace = namespace(suffix);
    cleanupLog.note(new HostResource(HostResource.Kind.NAMESPACE, namespace));
    Shell.run("ip", "netns", "add", namespace);
    return namespace;
  }

  private String namespace(String suffix) {
    return "almadia-chaos-" + name + "-" + suffix;
  }

  /**
   * The sender's link: that of a broker is alone in its namespace, that of this machine has
   * company.
   */
  private String link(int who) {
    return who == CLIENTS ? "alm" + name : "eth0";
  }

  private String host(int who) {
    return subnet + "." + (who == CLIENTS ? CLIENTS_ADDRESS : who);
  }

  /**
   * A locally administered address. Kind 0 is a true one, kind 1 leads to the relay, with the way
   * in it.
   */
  private static String hardware(int kind, int from, int to) {
    return String.format(Locale.ROOT, "02:61:6c:%02x:%02x:%02x", kind, from, to);
  }

  @Override
  public String text() {
    return "in network namespaces, on " + subnet + ".0/24";
  }

  @Override
  public void add(int broker) {
    String namespace = makeNamespace("" + broker);
    String bridge = namespace("bridge");
    String port = "broker-" + broker;
    Shell.run(
        "ip",
        "link",
        "add",
        "eth0",
        "netns",
        namespace,
        "address",
        hardware(0, broker, broker),
        "type",
        "veth",
        "peer",
        "name",
        port,
        "netns",
        bridge);
    Shell.run("ip", "-n", namespace, "address", "add", host(broker) + "/24", "dev", "eth0");
    Shell.run("ip", "-n", namespace, "link", "set", "lo", "up");
    Shell.run("ip", "-n", namespace, "link", "set", "eth0", "up");
    Shell.run("ip", "-n", bridge, "link", "set", port, "master", BRIDGE, "up");
  }

  @Override
  public String address(int broker) {
    return host(broker) + ":" + PORT;
  }

  @Override
  public String kafkaAddress(int broker) {
    return host(broker) + ":" + KAFKA_PORT;
  }

  @Override
  public String internalAddress(int broker) {
    return host(broker) + ":" + INTERNAL_PORT;
  }

  @Override
  public String httpAddress(int broker) {
    return host(broker) + ":" + HTTP_PORT;
  }

  @Override
  public String clientsHost() {
    return host(CLIENTS);
  }

  @Override
  public List<String> flags(int broker) {
    return List.of(
        "--listen",
        address(broker),
        "--internal-listen",
        internalAddress(broker),
        "--kafka-listen",
        kafkaAddress(broker),
        "--http-listen",
        httpAddress(broker));
  }

  /**
   * Not {@code ip netns exec}: its copy of all mounts would keep the disks of other brokers in use.
   */
  @Override
  public List<String> entry(int broker) {
    return List.of("nsenter", "--net=/run/netns/" + namespace("" + broker));
  }

  @Override
  public Map<String, String> environment() {
    return Map.of();
  }

  @Override
  public boolean canDelay() {
    return canDegrade();
  }

  @Override
  public boolean canDegrade() {
    return relay.isPresent();
  }

  @Override
  public synchronized void cut(int from, int to) {
    // Before it is told: a crash in between leaves it to heal().
    harmed.add(new Direction(from, to));
    lead(from, to, hardware(0, from, from));
  }

  @Override
  public synchronized void degrade(
      int from, int to, double loss, int delayMillis, int jitterMillis) {
    Direction way = new Direction(from, to);
    harmed.add(way);
    relay
        .orElseThrow(() -> new IllegalStateException("packets cannot be delayed here"))
        .set(way, new PacketRelay.Trouble(loss, delayMillis, jitterMillis));
    lead(from, to, hardware(PacketRelay.KIND, from, to));
  }

  /** Has a sender send to this hardware address what is for another. */
  private void lead(int from, int to, String hardware) {
    String link = link(from);
    if (from == CLIENTS) {
      Shell.run(
          "ip",
          "neighbour",
          "replace",
          host(to),
          "lladdr",
          hardware,
          "dev",
          link,
          "nud",
          "permanent");
    } else {
      Shell.run(
          "ip",
          "-n",
          namespace("" + from),
          "neighbour",
          "replace",
          host(to),
          "lladdr",
          hardware,
          "dev",
          link,
          "nud",
          "permanent");
    }
  }

  @Override
  public synchronized void heal() {
    for (Direction way : List.copyOf(harmed)) {
      lead(way.from(), way.to(), hardware(0, way.to(), way.to()));
      harmed.remove(way);
    }
  }

  @Override
  public void close() {
    // The links and namespaces are in the cleanup log.
    relay.ifPresent(PacketRelay::close);
  }
}
