# SPDX-License-Identifier: Apache-2.0
#
# Three brokers on one machine, to try the cluster:
#
#   mvn -Dfast -DskipTests package
#   docker compose -f deploy/compose.yaml up --build
#   ./almadia cluster health --server localhost:9400
#
# Clients reach the brokers at localhost:9400, 9410 and 9420, the HTTP ports are 9402, 9412 and 9422.
# The console is at http://localhost:9402.
# That is also the schema.registry.url, or http://broker-1:9402 inside the Compose network.

x-broker: &broker
  image: almadia:latest
  build:
    context: .
  command: [server]
  restart: unless-stopped
  stop_grace_period: 60s
  ulimits:
    nofile: 65536
  read_only: true
  # RocksDB unpacks its native library to /tmp.
  tmpfs:
    - /tmp:exec
  cap_drop:
    - ALL
  security_opt:
    - no-new-privileges:true
  healthcheck:
    test:
      - CMD
      - bash
      - -c
      - exec 3<>/dev/tcp/127.0.0.1/9402 && printf 'GET /health/ready HTTP/1.0\r\n\r\n' >&3 && grep -q '^HTTP/1.. 200' <&3
    interval: 5s
    timeout: 3s
    start_period: 30s

x-environment: &environment
  ALMADIA_HEAP_OPTS: -Xms256m -Xmx512m
  ALMADIA_DATA: /var/lib/almadia/data
  # A broker that has run before does not start without its data. To replace its disk, remove its volumes data-N and marker-N.
  ALMADIA_VOLUME_MARKER: /var/lib/almadia-marker/has-data
  # Anyone who reaches a port may do everything, so the ports below are published on loopback only.
  ALMADIA_INSECURE: "true"
  ALMADIA_LISTEN: 0.0.0.0:9400
  ALMADIA_INTERNAL_LISTEN: 0.0.0.0:9401
  ALMADIA_HTTP_LISTEN: 0.0.0.0:9402
  # Console, HTTP API and schema registry.
  ALMADIA_HTTP_API: "on"
  ALMADIA_INITIAL_BROKERS: 1=broker-1:9401,2=broker-2:9401,3=broker-3:9401

services:
  broker-1:
    <<: *broker
    hostname: broker-1
    environment:
      <<: *environment
      ALMADIA_BROKER_ID: "1"
      ALMADIA_ADVERTISE: localhost:9400
      ALMADIA_INTERNAL_ADVERTISE: broker-1:9401
    ports:
      - 127.0.0.1:9400:9400
      - 127.0.0.1:9402:9402
    volumes:
      - data-1:/var/lib/almadia
      - marker-1:/var/lib/almadia-marker

  broker-2:
    <<: *broker
    hostname: broker-2
    environment:
      <<: *environment
      ALMADIA_BROKER_ID: "2"
      ALMADIA_ADVERTISE: localhost:9410
      ALMADIA_INTERNAL_ADVERTISE: broker-2:9401
    ports:
      - 127.0.0.1:9410:9400
      - 127.0.0.1:9412:9402
    volumes:
      - data-2:/var/lib/almadia
      - marker-2:/var/lib/almadia-marker

  broker-3:
    <<: *broker
    hostname: broker-3
    environment:
      <<: *environment
      ALMADIA_BROKER_ID: "3"
      ALMADIA_ADVERTISE: localhost:9420
      ALMADIA_INTERNAL_ADVERTISE: broker-3:9401
    ports:
      - 127.0.0.1:9420:9400
      - 127.0.0.1:9422:9402
    volumes:
      - data-3:/var/lib/almadia
      - marker-3:/var/lib/almadia-marker

volumes:
  data-1:
  data-2:
  data-3:
  marker-1:
  marker-2:
  marker-3:
