#!/usr/bin/env node
// npm run generate writes this file.
require('../../packaging/brokerkit.cjs').launch(['kafka-leader-election', ...process.argv.slice(2)])
