#!/usr/bin/env node
// npm run generate writes this file.
require('../../packaging/brokerkit.cjs').launch(['connect-standalone', ...process.argv.slice(2)])
