#!/bin/sh
# For the Dockerfile: writes one record to a broker. This checks the image, and fills the caches of compiled code.
# Node keeps a cache for each user, so the image's user must run it.
set -eu

trial=$(mktemp -d)
KAFKA_HOST_NAME=127.0.0.1 /opt/kafka/container/run.sh "$trial" &
broker=$!
cub kafka-ready -b 127.0.0.1:9092 1 300
nc -z 127.0.0.1 9092
kafka-topics --bootstrap-server 127.0.0.1:9092 --create --topic trial
echo record | kafka-console-producer --bootstrap-server 127.0.0.1:9092 --topic trial
node /opt/kafka/container/health.ts "$trial"
kill "$broker"
wait "$broker"
rm -r "$trial"
