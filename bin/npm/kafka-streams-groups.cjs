#!/usr/bin/env node
// npm run launchers writes this file.
require('../../packaging/brokerkit.cjs').launch(['kafka-streams-groups', ...process.argv.slice(2)])
