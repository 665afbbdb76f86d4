#!/usr/bin/env node
// npm run generate writes this file.
require('../../packaging/brokerkit.cjs').launch(['kafka-broker-api-versions', ...process.argv.slice(2)])
