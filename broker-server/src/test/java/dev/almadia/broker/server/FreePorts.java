// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Ports on loopback for brokers that are stopped and started again at the same address. They lie
 * below the ports that systems give to outgoing connections: one of those could else take the port
 * of a broker while that is down. This process keeps the UDP port of the same number until it ends,
 * so that no other test gets the port, in this build or in another one.
 */
public final class FreePorts {
  private static final int FIRST = 15_000;
  private static final int COUNT = 17_000;
  private static final List<DatagramSocket> RESERVED = new ArrayList<>();
  private static int next = ThreadLocalRandom.current().nextInt(COUNT);

  private FreePorts() {}

  public static synchronized List<Integer> choose(int count) throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    List<Integer> ports = new ArrayList<>();
    for (int tries = 0; ports.size() < count; tries++) {
      int port = FIRST + next++ % COUNT;
      try {
        RESERVED.add(new DatagramSocket(port, loopback));
        new ServerSocket(port, 1, loopback).close();
        ports.add(port);
      } catch (BindException taken) {
        if (tries >= COUNT) {
          throw taken;
        }
      }
    }
    return ports;
  }
}
