// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import dev.almadia.broker.loopback.Direction;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.DelayQueue;
import java.util.concurrent.Delayed;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Emulates packet loss, delay and reordering in user space, so the kernel needs no netem. It is a
 * bridge port that ends in this process. Packets of an impaired direction are addressed to {@code
 * 02:61:6c:01:FROM:TO}. The relay drops them or forwards them late to {@code 02:61:6c:00:TO:TO}.
 *
 * <p>The port is a macvtap device, which Java can read and write as a file. A sender may pass up to
 * 64 KiB at once; that counts as one packet and is lost as a whole.
 *
 * <p>Any thread may configure directions. One thread reads and one writes.
 */
final class PacketRelay implements AutoCloseable {
  /** Fourth number of the hardware addresses that lead here. */
  static final int KIND = 1;

  /** Describes the faults of one direction of a link. */
  record Trouble(double loss, int delayMillis, int jitterMillis) {}

  private static final class Packet implements Delayed {
    private final byte[] bytes;
    private final long dueNanos;

    /** Keeps the order of packets that are due at the same moment. */
    private final long number;

    Packet(byte[] bytes, long dueNanos, long number) {
      this.bytes = bytes;
      this.dueNanos = dueNanos;
      this.number = number;
    }

    @Override
    public long getDelay(TimeUnit unit) {
      return unit.convert(dueNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    }

    @Override
    public int compareTo(Delayed other) {
      Packet packet = (Packet) other;
      long difference = dueNanos - packet.dueNanos;
      return difference == 0 ? Long.compare(number, packet.number) : Long.signum(difference);
    }
  }

  /** Before each packet: where its checksum belongs, and how it is to be divided. */
  private static final int HEADER_BYTES = 10;

  private static final int READ_BYTES = 1 << 17;

  /** Packets beyond this limit are dropped, as a router drops them. */
  private static final long WAITING_BYTES_MAX = 64 << 20;

  private final RandomAccessFile device;
  private final FileOutputStream output;
  private final Map<Direction, Trouble> troubles = new ConcurrentHashMap<>();
  private final DelayQueue<Packet> packets = new DelayQueue<>();
  private final AtomicLong waitingBytes = new AtomicLong();

  /** Packets taken so far. Reader thread only. */
  private long taken;

  private final Thread reader = new Thread(this::read, "chaos-detour-in");
  private final Thread writer = new Thread(this::write, "chaos-detour-out");

  private PacketRelay(Path file) throws IOException {
    device = new RandomAccessFile(file.toFile(), "rw");
    // The channel of the file holds a lock while it waits for a packet; this way out does not need
    // it.
    output = new FileOutputStream(device.getFD());
    reader.setDaemon(true);
    writer.setDaemon(true);
    reader.start();
    writer.start();
  }

  /** Adds it to the bridge; empty where the system has no such devices. */
  static Optional<PacketRelay> open(CleanupLog cleanupLog, String name, String bridge) {
    String link = "alm" + name + "d";
    String tap = "alm" + name + "t";
    cleanupLog.note(new HostResource(HostResource.Kind.LINK, link));
    Shell.run("ip", "link", "add", link, "type", "veth", "peer", "name", "detour", "netns", bridge);
    Shell.run("ip", "-n", bridge, "link", "set", "detour", "master", NamespaceNetwork.BRIDGE, "up");
    // It sends in the name of others: the bridge must not believe that they are here.
    Shell.run(
        "ip", "-n", bridge, "link", "set", "detour", "type", "bridge_slave", "learning", "off");
    Shell.run("ip", "link", "set", link, "up");
    if (!Shell.succeeds(
        "ip", "link", "add", "link", link, "name", tap, "type", "macvtap", "mode", "passthru")) {
      return Optional.empty();
    }
    try {
      Shell.run("ip", "link", "set", tap, "up");
      String index = Files.readString(Path.of("/sys/class/net", tap, "ifindex")).strip();
      return Optional.of(new PacketRelay(Path.of("/dev/tap" + index)));
    } catch (IOException e) {
      // A container may have the device, but not the file of it.
      return Optional.empty();
    }
  }

  void set(Direction way, Trouble trouble) {
    troubles.put(way, trouble);
  }

  private void read() {
    ByteBuffer buffer = ByteBuffer.allocateDirect(READ_BYTES);
    try {
      while (true) {
        buffer.clear();
        var _ = device.getChannel().read(buffer);
        buffer.flip();
        take(buffer);
      }
    } catch (IOException e) {
      // It was closed.
    }
  }

  private void take(ByteBuffer buffer) {
    int address = HEADER_BYTES;
    // The bridge sends here, too, what is for everybody.
    if (buffer.remaining() < address + 6 || buffer.getInt(address) != (0x02_61_6c_00 | KIND)) {
      return;
    }
    Direction way = new Direction(buffer.get(address + 4), buffer.get(address + 5));
    Trouble trouble = troubles.getOrDefault(way, new Trouble(0, 0, 0));
    ThreadLocalRandom random = ThreadLocalRandom.current();
    boolean isLost = random.nextDouble() < trouble.loss();
    if (isLost || waitingBytes.get() > WAITING_BYTES_MAX) {
      return;
    }
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(bytes);
    bytes[address + 3] = 0;
    bytes[address + 4] = bytes[address + 5];
    double delayMillis = trouble.delayMillis() + random.nextDouble() * trouble.jitterMillis();
    long dueNanos = System.nanoTime() + (long) (delayMillis * 1e6);
    waitingBytes.addAndGet(bytes.length);
    packets.add(new Packet(bytes, dueNanos, taken++));
  }

  private void write() {
    try {
      while (true) {
        Packet packet = packets.take();
        waitingBytes.addAndGet(-packet.bytes.length);
        send(packet.bytes);
      }
    } catch (InterruptedException e) {
      // It was closed.
    }
  }

  private void send(byte[] packet) {
    try {
      output.write(packet);
    } catch (IOException e) {
      // The way is full or gone: the packet is lost, as packets may be.
    }
  }

  @Override
  public void close() {
    writer.interrupt();
    try {
      device.getChannel().close();
      device.close();
    } catch (IOException e) {
      // The link is deleted in any case.
    }
  }
}
