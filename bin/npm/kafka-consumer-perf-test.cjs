#!/usr/bin/env node
// npm run generate writes this file.
require('../../packaging/brokerkit.cjs').launch(['kafka-consumer-perf-test', ...process.argv.slice(2)])
