// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.Endpoint;
import dev.almadia.broker.config.KafkaConfig;
import dev.almadia.broker.config.Setting;
import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.security.auth.Authenticator;
import dev.almadia.broker.security.tls.BrokerTls;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.storage.objects.ObjectStoreException;
import java.io.IOException;
import java.net.BindException;
import java.text.ParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds what a start would refuse in loaded settings. It changes no file and uses no network, so it
 * can run beside the broker or on another machine.
 */
public final class SettingsCheck {
  private final List<Endpoint> taken = new ArrayList<>();

  private SettingsCheck() {}

  /**
   * Checks in the order of a start.
   *
   * @param warnings hears of unusable files that do not stop a start, because the broker reads them
   *     again while it runs
   * @throws StartupException with the message of the start
   */
  public static void run(BrokerConfig config, Consumer<String> warnings) throws StartupException {
    var _ = BrokerTls.open(config);
    if (!StartRules.check(config)) {
      warnings.accept("cannot read the data directory " + config.data() + ", so it is not checked");
    }
    SettingsCheck ports = new SettingsCheck();
    ports.take(config.network().internalListen(), Setting.INTERNAL_LISTEN);
    ports.take(config.network().listen(), Setting.LISTEN);
    ports.take(config.network().httpListen(), Setting.HTTP_LISTEN);
    for (KafkaConfig.Listener kafka : config.kafka().listeners()) {
      var unusedModule = KafkaModule.find(kafka.listen());
      ports.take(kafka.listen(), Setting.KAFKA_LISTEN);
    }
    try {
      Authenticator.checkKeyFile(config.security().jwt());
    } catch (IOException | ParseException e) {
      warnings.accept("cannot load jwt-keys, so all JWTs would be refused: " + e.getMessage());
    }
    try {
      config.objects().address().checkCredentialsFile();
    } catch (ObjectStoreException e) {
      warnings.accept("cannot use object-credentials: " + e.getMessage());
    }
  }

  private void take(@Nullable Endpoint address, Setting setting) throws StartupException {
    if (address == null || address.port() == 0) {
      return;
    }
    for (Endpoint other : taken) {
      if (other.port() == address.port()
          && (other.equals(address) || other.isWildcard() || address.isWildcard())) {
        throw GrpcServers.cannotListen(address, setting, new BindException("in use"));
      }
    }
    taken.add(address);
  }
}
