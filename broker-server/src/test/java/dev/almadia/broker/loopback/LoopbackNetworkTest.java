// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.config.FreePorts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The test holds both ends of each connection. */
@Timeout(120)
class LoopbackNetworkTest {
  private static final int WRITE = 'w';
  private static final int READ = 'r';

  private final LoopbackNetwork network = new LoopbackNetwork();
  private ServerSocket broker;
  private Endpoint address;
  private Endpoint door;

  @BeforeEach
  void open() throws IOException {
    broker = FreePorts.bind(FreePorts.LOOPBACK).socket();
    address = new Endpoint("127.0.0.1", broker.getLocalPort());
    network.add(1, address);
    network.add(2, FreePorts.reserve());
    network.add(3, FreePorts.reserve());
    door = network.addClientDoor(1, address, () -> bytes -> bytes.get() == WRITE);
  }

  @AfterEach
  void close() throws IOException {
    network.close();
    broker.close();
  }

  private static Socket connect(Endpoint to) throws IOException {
    return SocketChannel.open(to.toSocketAddress()).socket();
  }

  private static void passes(int value, Socket from, Socket to) throws IOException {
    from.getOutputStream().write(value);
    assertThat(to.getInputStream().read()).isEqualTo(value);
  }

  @Test
  void aLostAnswerNeverArrivesAndHealingClosesItsConnection() throws IOException {
    network.loseAnswers(1);
    try (Socket client = connect(door);
        Socket served = broker.accept()) {
      passes(READ, client, served);
      passes('a', served, client);

      passes(WRITE, client, served);
      served.getOutputStream().write('b');
      passes(WRITE, client, served);
      network.heal();

      assertThat(client.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void aClientThatHasEndedItsSideStillGetsTheResponse() throws IOException {
    try (Socket client = connect(door);
        Socket served = broker.accept()) {
      client.shutdownOutput();
      assertThat(served.getInputStream().read()).isEqualTo(-1);

      passes('a', served, client);
      served.shutdownOutput();
      assertThat(client.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void healingSparesAConnectionThatLostNothing() throws IOException {
    try (Socket client = connect(door);
        Socket served = broker.accept()) {
      passes(WRITE, client, served);
      network.loseAnswers(1);
      passes(READ, client, served);
      network.heal();

      passes(WRITE, client, served);
      passes('a', served, client);
    }
  }

  @Test
  void healingReleasesDelayedBytesAtOnce() throws IOException {
    network.delay(1, Integer.MAX_VALUE);
    try (Socket client = connect(door);
        Socket served = broker.accept()) {
      served.getOutputStream().write('a');
      passes(READ, client, served);
      passes(READ, client, served);
      assertThat(client.getInputStream().available()).isZero();

      network.heal();

      assertThat(client.getInputStream().read()).isEqualTo('a');
    }
  }

  @Test
  void aCutHoldsOnlyTheBytesOfItsSenderAndOutlastsADelay() throws IOException {
    network.isolate(2);
    network.delay(2, 0);
    try (Socket second = connect(PeerDoors.route(2, address));
        Socket fromSecond = broker.accept();
        Socket third = connect(PeerDoors.route(3, address));
        Socket fromThird = broker.accept()) {
      second.getOutputStream().write('a');
      passes('b', third, fromThird);
      passes('c', fromThird, third);
      assertThat(fromSecond.getInputStream().available()).isZero();

      network.heal();

      assertThat(fromSecond.getInputStream().read()).isEqualTo('a');
    }
  }

  @Test
  void aDoorRefusesClientsUntilItAdmitsThemAgain() throws IOException {
    network.refuseClients(1);
    assertThatThrownBy(() -> connect(door)).isInstanceOf(ConnectException.class);

    network.admitClients(1);
    try (Socket client = connect(door);
        Socket served = broker.accept()) {
      passes(READ, client, served);
    }
  }

  @Test
  void brokersConnectDirectlyAfterTheNetworkIsClosed() {
    network.close();

    assertThat(PeerDoors.route(2, address)).isEqualTo(address);
  }
}
