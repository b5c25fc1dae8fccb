<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- Logs of ClusterHost, which the test kit's BrokerLog reads. An event is one line, with U+2028 in place of its line breaks. -->
<Configuration status="warn" shutdownHook="disable">
  <Appenders>
    <Console name="kit" target="SYSTEM_ERR">
      <PatternLayout charset="UTF-8" alwaysWriteExceptions="false" pattern="%level %c [%t] %replace{%m%n%ex}{\R}{&#x2028;}%n"/>
    </Console>
  </Appenders>
  <Loggers>
    <Logger name="dev.almadia" level="${sys:almadia.log.level:-info}"/>
    <Logger name="io.grpc.netty" level="error"/>
    <Logger name="io.netty.util.internal.MacAddressUtil" level="error"/>
    <Root level="warn">
      <AppenderRef ref="kit"/>
    </Root>
  </Loggers>
</Configuration>
