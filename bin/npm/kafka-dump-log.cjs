#!/usr/bin/env node
// npm run generate writes this file.
require('../../packaging/brokerkit.cjs').launch(['kafka-dump-log', ...process.argv.slice(2)])
