# SPDX-License-Identifier: Apache-2.0
#
# Adds Kafka ports to compose.yaml, for clients on this machine:
#
#   docker compose -f deploy/compose.yaml -f deploy/compose.kafka.yaml up --build
#   kcat -b localhost:9092 -L
#
# For clients in the same Compose network, advertise broker-N:9092 instead.

services:
  broker-1:
    environment:
      ALMADIA_KAFKA_LISTEN: 0.0.0.0:9092
      ALMADIA_KAFKA_ADVERTISE: localhost:9092
    ports:
      - 127.0.0.1:9092:9092
  broker-2:
    environment:
      ALMADIA_KAFKA_LISTEN: 0.0.0.0:9092
      ALMADIA_KAFKA_ADVERTISE: localhost:9093
    ports:
      - 127.0.0.1:9093:9092
  broker-3:
    environment:
      ALMADIA_KAFKA_LISTEN: 0.0.0.0:9092
      ALMADIA_KAFKA_ADVERTISE: localhost:9094
    ports:
      - 127.0.0.1:9094:9092
