# SPDX-License-Identifier: Apache-2.0
#
# Adds an S3 server to compose.yaml, to try topics with tiering:
#
#   docker compose -f deploy/compose.yaml -f deploy/compose.s3.yaml up --build
#   ./almadia topics create orders --config tiering=on --config tiering.lag=10s
#
# The key is public, so the server's port is open to the brokers only.

x-key: &key
  AWS_ACCESS_KEY_ID: almadia
  AWS_SECRET_ACCESS_KEY: only-for-trying

x-broker: &broker
  depends_on: [s3]
  environment:
    <<: *key
    ALMADIA_OBJECT_STORE: s3://streams
    ALMADIA_OBJECT_ENDPOINT: http://s3:8333
    ALMADIA_OBJECT_CREDENTIALS: env

services:
  broker-1: *broker
  broker-2: *broker
  broker-3: *broker
  # SeaweedFS creates the bucket with its first object.
  s3:
    image: chrislusf/seaweedfs:4.18
    command: [server, -s3, -dir=/data, -master.volumeSizeLimitMB=1024, -volume.max=0]
    restart: unless-stopped
    environment: *key
    volumes:
      - objects:/data

volumes:
  objects:
