# SPDX-License-Identifier: Apache-2.0
#
# Adds TLS to compose.yaml. A new cluster then enforces security from its first start:
#
#   ./almadia certs init --dir deploy/certs --brokers 1=broker-1,2=broker-2,3=broker-3
#   sudo chown -R 10513 deploy/certs/broker-*    # the image's user
#   docker compose -f deploy/compose.yaml -f deploy/compose.secure.yaml up --build
#   ./almadia cluster health --server localhost:9400 --certs deploy/certs/admin
#
# To secure a cluster whose volumes exist already, put ALMADIA_INSECURE=true before `docker compose` until you have run
# `almadia security enforce`. Its brokers refuse to start otherwise, because certificates alone leave it open.

x-environment: &environment
  ALMADIA_CERTS: /etc/almadia/certs
  ALMADIA_INSECURE: ${ALMADIA_INSECURE:-false}

services:
  broker-1:
    environment: *environment
    volumes:
      - ./certs/broker-1:/etc/almadia/certs:ro
  broker-2:
    environment: *environment
    volumes:
      - ./certs/broker-2:/etc/almadia/certs:ro
  broker-3:
    environment: *environment
    volumes:
      - ./certs/broker-3:/etc/almadia/certs:ro
