#!/usr/bin/env node
// npm run generate writes this file.
require('../../packaging/brokerkit.cjs').launch(['kafka-replica-verification', ...process.argv.slice(2)])
