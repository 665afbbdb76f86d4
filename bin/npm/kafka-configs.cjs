#!/usr/bin/env node
// npm run generate writes this file.
require('../../packaging/brokerkit.cjs').launch(['kafka-configs', ...process.argv.slice(2)])
