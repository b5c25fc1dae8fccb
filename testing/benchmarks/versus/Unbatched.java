// SPDX-License-Identifier: Apache-2.0
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Many idempotent producers that each wait for one record, as the requests of a web application do.
 * One thread speaks the protocols itself, because whole clients would take the brokers' processors.
 * A producer has one connection, and writes to random partitions which that broker leads.
 */
final class Unbatched {
  private static final int SILENCE_MS_MAX = 30_000;

  /** One connection's protocol. It throws if the broker reports an error. */
  interface Protocol {
    void open(ByteBuffer out, int[] partitions);

    /** The sequence counts from 0 in each partition. */
    void write(ByteBuffer out, int partition, int sequence, byte[] value);

    /** Takes the whole frames, and returns whether the answer was among them. */
    boolean read(ByteBuffer in, ByteBuffer out);
  }

  private final Selector selector = Selector.open();
  private final ByteBuffer out = ByteBuffer.allocateDirect(1 << 16);
  private final Random random = new Random(42);

  private Unbatched() throws IOException {}

  private final class Connection {
    final ByteBuffer in = ByteBuffer.allocate(1 << 12);
    final SocketChannel channel;
    final Protocol protocol;
    final int[] partitions;
    final int[] sequences;
    long sentNanos;

    Connection(int port, List<Integer> ports, Protocol protocol) throws IOException {
      this.protocol = protocol;
      partitions = IntStream.range(0, ports.size()).filter(p -> ports.get(p) == port).toArray();
      sequences = new int[ports.size()];
      channel = SocketChannel.open(new InetSocketAddress("127.0.0.1", port));
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
      channel.register(selector, SelectionKey.OP_READ, this);
      protocol.open(out, partitions);
      flush();
    }

    void write(byte[] value) {
      int partition = partitions[random.nextInt(partitions.length)];
      sentNanos = System.nanoTime();
      protocol.write(out, partition, sequences[partition]++, value);
    }

    boolean read() throws IOException {
      if (channel.read(in) < 0) {
        throw new IOException("the broker has closed the connection");
      }
      boolean isAnswered = protocol.read(in.flip(), out);
      in.compact();
      return isAnswered;
    }

    void flush() throws IOException {
      for (out.flip(); out.hasRemaining(); ) {
        channel.write(out);
      }
      out.clear();
    }
  }

  /**
   * Connects, prints "ready", writes, and prints the rate and the latencies.
   *
   * @param args topic, records, how many of them do not count, connections, and bytes of a record
   * @param ports the port of each partition's leader
   */
  static void run(String[] args, List<Integer> ports, Supplier<Protocol> protocols)
      throws IOException {
    Unbatched load = new Unbatched();
    try {
      load.connect(Integer.parseInt(args[3]), ports, protocols);
      System.out.println("ready");
      load.write(Long.parseLong(args[1]), Long.parseLong(args[2]), Integer.parseInt(args[4]));
    } finally {
      for (SelectionKey key : load.selector.keys()) {
        key.channel().close();
      }
      load.selector.close();
    }
  }

  /** Opens 32 connections at a time, because Kafka's accept queue holds 50. */
  private void connect(int count, List<Integer> ports, Supplier<Protocol> protocols)
      throws IOException {
    for (int begun = 0, opened = 0; opened < count; ) {
      for (; begun < Math.min(count, opened + 32); begun++) {
        new Connection(ports.get(begun % ports.size()), ports, protocols.get());
      }
      for (SelectionKey key : readable()) {
        Connection connection = (Connection) key.attachment();
        opened += connection.read() ? 1 : 0;
        connection.flush();
      }
    }
  }

  private void write(long records, long uncounted, int bytes) throws IOException {
    byte[] value = new byte[bytes];
    random.nextBytes(value);
    Latencies latencies = new Latencies();
    long startNanos = System.nanoTime();
    for (SelectionKey key : selector.keys()) {
      ((Connection) key.attachment()).write(value);
      ((Connection) key.attachment()).flush();
    }
    long sent = selector.keys().size();
    for (long answered = 0; answered < sent; ) {
      for (SelectionKey key : readable()) {
        Connection connection = (Connection) key.attachment();
        if (connection.read()) {
          if (++answered > uncounted) {
            latencies.recordSince(connection.sentNanos);
          } else {
            startNanos = System.nanoTime();
          }
          if (sent < records) {
            sent++;
            connection.write(value);
          }
        }
        connection.flush();
      }
    }
    System.out.println((sent - uncounted) * 1e9 / (System.nanoTime() - startNanos));
    latencies.print();
  }

  private Iterable<SelectionKey> readable() throws IOException {
    selector.selectedKeys().clear();
    if (selector.select(SILENCE_MS_MAX) == 0) {
      throw new IOException("no broker has answered for " + SILENCE_MS_MAX + " ms");
    }
    return selector.selectedKeys();
  }
}
