#!/usr/bin/env node
// npm run generate writes this file.
require('../../packaging/brokerkit.cjs').launch(['kafka-delegation-tokens', ...process.argv.slice(2)])
