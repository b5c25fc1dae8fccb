# SPDX-License-Identifier: Apache-2.0
#
# The image of a broker. The context is this folder, after `mvn package` made the distribution:
#
#   docker build -t almadia deploy
#
# and without a Docker daemon: deploy/build-image (see README.md).
#
# BASE: a Debian or Ubuntu with a package of Java 25. One that has Java 25 or newer and tini already is taken as it is, so that the build needs no network.
ARG BASE=docker.io/library/debian:trixie-slim

# A stage of its own, because a file that a later layer deletes stays in the image. maven/ is for the builds of applications.
FROM ${BASE} AS unpacked
# Unpacked by ADD. One file only may match: `mvn clean` takes older versions away.
ADD target/almadia-*.tar.gz /unpacked/
RUN rm -r /unpacked/almadia-*/maven

FROM ${BASE}

RUN if ! { command -v java && command -v tini; } >/dev/null; then \
      apt-get update \
      && apt-get install -y --no-install-recommends openjdk-25-jre-headless ca-certificates tini \
      && rm -rf /var/lib/apt/lists/*; \
    fi

# A fixed id, so that the owner of a volume stays the same from image to image.
RUN groupadd --gid 10513 almadia \
    && useradd --uid 10513 --gid almadia --home-dir /var/lib/almadia --shell /usr/sbin/nologin almadia \
    && install -d -o almadia -g almadia /var/lib/almadia /var/lib/almadia-marker

COPY --from=unpacked /unpacked/ /opt/
# The first call also makes the class-data archive, while lib/ may still be written to.
RUN ln -s /opt/almadia-* /opt/almadia \
    && ln -s /opt/almadia/bin/almadia /usr/local/bin/almadia \
    && almadia --version \
    && /opt/almadia/bin/almadia-train

# Spares RocksDB a child process that asks which C library this is.
ENV ROCKSDB_MUSL_LIBC=false
USER almadia
WORKDIR /var/lib/almadia
VOLUME /var/lib/almadia
# gRPC for clients, gRPC between brokers, HTTP for metrics and probes.
EXPOSE 9400 9401 9402
ENTRYPOINT ["tini", "--", "almadia"]
CMD ["server", "--help"]
