#!/usr/bin/env node
// npm run generate writes this file.
require('../../packaging/brokerkit.cjs').launch(['kafka-share-consumer-perf-test', ...process.argv.slice(2)])
