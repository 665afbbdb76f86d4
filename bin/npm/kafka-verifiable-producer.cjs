#!/usr/bin/env node
// npm run generate writes this file.
require('../../packaging/brokerkit.cjs').launch(['kafka-verifiable-producer', ...process.argv.slice(2)])
