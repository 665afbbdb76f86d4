#!/usr/bin/env node
// npm run launchers writes this file.
require('../../packaging/brokerkit.cjs').launch(['zookeeper-server-start', ...process.argv.slice(2)])
