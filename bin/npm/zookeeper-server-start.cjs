#!/usr/bin/env node
// npm run generate writes this file.
require('../../packaging/brokerkit.cjs').launch(['zookeeper-server-start', ...process.argv.slice(2)])
