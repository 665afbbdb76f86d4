#!/usr/bin/env node
// npm run generate writes this file.
require('../../packaging/brokerkit.cjs').launch(['zookeeper-server-stop', ...process.argv.slice(2)])
