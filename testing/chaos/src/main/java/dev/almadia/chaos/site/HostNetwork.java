// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import java.util.List;
import java.util.Map;

/** Assigns addresses to local brokers and provides what their processes need to use them. */
interface HostNetwork extends Network, AutoCloseable {
  /** The flags of a broker without certificates, because a namespace's address is not loopback. */
  List<String> INSECURE = List.of("--set", "insecure=true");

  /** Where the brokers are, to stand behind "3 brokers". */
  String text();

  /** Makes room for one more broker. */
  void add(int broker);

  String address(int broker);

  String kafkaAddress(int broker);

  String internalAddress(int broker);

  /** Where this process asks how it is; cuts between brokers and clients may not hold for it. */
  String httpAddress(int broker);

  /** The address at which brokers reach this process. */
  String clientsHost();

  /** Flags of {@code almadia server} for its addresses. */
  List<String> flags(int broker);

  /** Returns the prefix that makes a command run in the broker's network namespace. */
  List<String> entry(int broker);

  /** The variables that a broker needs to use this network. */
  Map<String, String> environment();

  @Override
  void close();
}
