#!/usr/bin/env node
// npm run generate writes this file.
require('../../packaging/brokerkit.cjs').launch(['kafka-verifiable-consumer', ...process.argv.slice(2)])
