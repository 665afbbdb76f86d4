# In a checkout: docker build -f container/Dockerfile -t brokerkit .

# This stage only lends npm. The image runs the Node that npm installs for its architecture.
FROM node:26-trixie-slim AS build
WORKDIR /opt/kafka
COPY package.json package-lock.json .npmrc ./
RUN npm ci --omit=dev && rm -r node_modules/node-linux-*/include
COPY . .
RUN node container/fetch-etcd.ts /usr/local/bin/etcd && node container/write-notices.ts

FROM debian:13-slim
# The second line of packages is for the health checks and start commands of compose files. With the third, the file source reads rotated archives.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates libatomic1 tini \
    curl jq net-tools netcat-openbsd procps \
    bzip2 lz4 xz-utils \
    && rm -rf /var/lib/apt/lists/*
COPY --from=build /usr/local/bin/etcd /usr/local/bin/etcd
COPY --from=build /opt/kafka /opt/kafka
ENV PATH=/opt/kafka/bin:$PATH \
    NODE_COMPILE_CACHE=/var/cache/brokerkit/tools \
    KAFKA_HOME=/opt/kafka \
    BROKERKIT_ADDRESSES_FILE=/dev/shm/brokerkit-addresses.json
RUN /opt/kafka/container/install.sh
USER 1001:0
WORKDIR /opt/kafka
RUN /opt/kafka/container/warm-up.sh

EXPOSE 9092 29092
HEALTHCHECK --interval=10s --timeout=10s --start-period=5m CMD ["node", "/opt/kafka/container/health.ts"]
STOPSIGNAL SIGTERM
# As process 1, Node would ignore signals for which it has no handler. The tools have none.
ENTRYPOINT ["tini", "--"]
CMD ["/opt/kafka/container/run.sh"]
