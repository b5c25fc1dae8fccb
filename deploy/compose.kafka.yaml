# SPDX-License-Identifier: Apache-2.0
#
# Adds two Kafka listeners to each broker of compose.yaml:
#
#   docker compose -f deploy/compose.yaml -f deploy/compose.kafka.yaml up --build
#   kcat -b localhost:9092 -L    # on this machine
#   kcat -b broker-1:29092 -L    # in a container of the Compose network

services:
  broker-1:
    environment:
      ALMADIA_KAFKA_LISTEN: host=0.0.0.0:9092,inside=0.0.0.0:29092
      ALMADIA_KAFKA_ADVERTISE: host=localhost:9092,inside=broker-1:29092
    ports:
      - 127.0.0.1:9092:9092
  broker-2:
    environment:
      ALMADIA_KAFKA_LISTEN: host=0.0.0.0:9092,inside=0.0.0.0:29092
      ALMADIA_KAFKA_ADVERTISE: host=localhost:9093,inside=broker-2:29092
    ports:
      - 127.0.0.1:9093:9092
  broker-3:
    environment:
      ALMADIA_KAFKA_LISTEN: host=0.0.0.0:9092,inside=0.0.0.0:29092
      ALMADIA_KAFKA_ADVERTISE: host=localhost:9094,inside=broker-3:29092
    ports:
      - 127.0.0.1:9094:9092
