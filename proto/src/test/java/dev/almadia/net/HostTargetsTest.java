// SPDX-License-Identifier: Apache-2.0
package dev.almadia.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.EquivalentAddressGroup;
import io.grpc.HttpConnectProxiedSocketAddress;
import io.grpc.NameResolver;
import io.grpc.NameResolverRegistry;
import io.grpc.ProxyDetector;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.SynchronizationContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HostTargetsTest {
  private static final ProxyDetector NO_PROXY = target -> null;

  @ParameterizedTest
  @CsvSource({
    "broker.test, broker.test:9400",
    "shop_broker_1, shop_broker_1:9400",
    "127.0.0.1, 127.0.0.1:9400",
    "::1, [::1]:9400",
    "fe80::1%12, [fe80::1%12]:9400"
  })
  void theAuthorityForTlsIsTheGivenHost(String host, String authority) {
    assertThat(resolver(host, NO_PROXY).getServiceAuthority()).isEqualTo(authority);
  }

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1", "::1"})
  void anAddressResolvesToItself(String host) {
    assertThat(resolve(host, NO_PROXY).getValue())
        .containsExactly(new EquivalentAddressGroup(new InetSocketAddress(host, 9400)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"broker.test", "::1"})
  void aProxyGetsTheUnresolvedName(String host) {
    var proxied =
        HttpConnectProxiedSocketAddress.newBuilder()
            .setProxyAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 3128))
            .setTargetAddress(InetSocketAddress.createUnresolved(host, 9400))
            .build();

    var found = resolve(host, target -> target.equals(proxied.getTargetAddress()) ? proxied : null);

    assertThat(found.getValue()).containsExactly(new EquivalentAddressGroup(proxied));
  }

  @Test
  void aFailedLookupIsUnavailableWithItsCause() {
    IOException failure = new IOException("no such proxy");
    ProxyDetector failing =
        target -> {
          throw failure;
        };

    Status status = resolve("broker.test", failing).getStatus();

    assertThat(status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(status.getCause()).isSameAs(failure);
  }

  private static StatusOr<List<EquivalentAddressGroup>> resolve(
      String host, ProxyDetector proxies) {
    List<NameResolver.ResolutionResult> results = new ArrayList<>();
    resolver(host, proxies)
        .start(
            new NameResolver.Listener2() {
              @Override
              public void onResult(NameResolver.ResolutionResult result) {
                results.add(result);
              }

              @Override
              public Status onResult2(NameResolver.ResolutionResult result) {
                onResult(result);
                return Status.OK;
              }

              @Override
              public void onError(Status error) {
                throw error.asRuntimeException();
              }
            });
    assertThat(results).hasSize(1);
    return results.get(0).getAddressesOrError();
  }

  private static NameResolver resolver(String host, ProxyDetector proxies) {
    URI target = URI.create(HostTargets.of(host, 9400));
    var args =
        NameResolver.Args.newBuilder()
            .setDefaultPort(443)
            .setProxyDetector(proxies)
            .setOffloadExecutor(Runnable::run)
            .setSynchronizationContext(
                new SynchronizationContext(Thread.currentThread().getThreadGroup()))
            .setServiceConfigParser(
                new NameResolver.ServiceConfigParser() {
                  @Override
                  public NameResolver.ConfigOrError parseServiceConfig(Map<String, ?> config) {
                    throw new UnsupportedOperationException();
                  }
                })
            .build();
    return NameResolverRegistry.getDefaultRegistry().asFactory().newNameResolver(target, args);
  }
}
