# SPDX-License-Identifier: Apache-2.0
#
# Adds TLS to compose.yaml. A new cluster then enforces security from its first start:
#
#   ./almadia certs init --dir deploy/certs --brokers 1=broker-1,2=broker-2,3=broker-3
#   sudo chown -R 10513 deploy/certs/broker-*    # the image's user
#   docker compose -f deploy/compose.yaml -f deploy/compose.secure.yaml up --build
#   ./almadia cluster health --server localhost:9400 --certs deploy/certs/admin
#
# A cluster whose volumes exist already stays open until `almadia security enforce`.

services:
  broker-1:
    environment: {ALMADIA_CERTS: /etc/almadia/certs}
    volumes:
      - ./certs/broker-1:/etc/almadia/certs:ro
  broker-2:
    environment: {ALMADIA_CERTS: /etc/almadia/certs}
    volumes:
      - ./certs/broker-2:/etc/almadia/certs:ro
  broker-3:
    environment: {ALMADIA_CERTS: /etc/almadia/certs}
    volumes:
      - ./certs/broker-3:/etc/almadia/certs:ro
