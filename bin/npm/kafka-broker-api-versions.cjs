#!/usr/bin/env node
// npm run launchers writes this file.
require('../../packaging/brokerkit.cjs').launch(['kafka-broker-api-versions', ...process.argv.slice(2)])
