#!/usr/bin/env node
// npm run launchers writes this file.
require('../../packaging/brokerkit.cjs').launch(['zookeeper-security-migration', ...process.argv.slice(2)])
