<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!--
  Logs of `almadia server`, to standard error. Read again every 30 seconds, so a level can be changed while the broker runs.

  ALMADIA_LOG_FORMAT   (setting log-format) text (default) or json: one object per line, Elastic Common Schema names
  ALMADIA_LOG_LEVEL    level of the broker's own logs: info (default), debug, warn, error
-->
<Configuration status="warn" monitorInterval="30" shutdownHook="disable">
  <Appenders>
    <Console name="text" target="SYSTEM_ERR">
      <!-- Messages and exceptions may contain user input. Replace characters that could move the cursor or forge a line. -->
      <PatternLayout alwaysWriteExceptions="false"
          pattern="%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX}{UTC} %-5level %c{1} [%t] %replace{%m}{[\p{Cc}\p{Cf}\u2028\u2029]}{?}%notEmpty{ %X}%n%replace{%ex}{[\p{Cc}\p{Cf}\u2028\u2029&amp;&amp;[^\t\n]]|\n(?!\t|Caused by: |$)}{?}"/>
    </Console>
    <Console name="json" target="SYSTEM_ERR">
      <JsonTemplateLayout eventTemplateUri="classpath:EcsLayout.json"/>
    </Console>
    <!-- Looked up at each event: the setting is known only when the configuration was read. -->
    <Routing name="format">
      <Routes pattern="$${sys:almadia.log.format:-${env:ALMADIA_LOG_FORMAT:-text}}">
        <Route ref="text" key="text"/>
        <Route ref="json" key="json"/>
      </Routes>
    </Routing>
  </Appenders>
  <Loggers>
    <Logger name="dev.almadia" level="${env:ALMADIA_LOG_LEVEL:-info}"/>
    <Logger name="dev.almadia.audit" level="info"/>
    <!-- Would log a stack trace when a peer closes its connection during a response. -->
    <Logger name="io.grpc.netty" level="error"/>
    <!-- Would log a stack trace every second while a peer's name does not resolve. The broker reports that once. -->
    <Logger name="io.grpc.internal.ManagedChannelImpl" level="error"/>
    <!-- Warns where there is no network card, as in containers. -->
    <Logger name="io.netty.util.internal.MacAddressUtil" level="error"/>
    <Root level="warn">
      <AppenderRef ref="format"/>
    </Root>
  </Loggers>
</Configuration>
