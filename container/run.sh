#!/bin/sh
# Starts the broker of a container. The start scripts of other images are links to this file.
#
# A broker changes V8's flags, so it cannot share compiled code with the tools.
export NODE_COMPILE_CACHE=/var/cache/brokerkit/broker
exec node --max-semi-space-size=8 /opt/kafka/container/main.ts "$@"
