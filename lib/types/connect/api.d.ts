/// <reference types="node" />
/** What plugins get from `brokerkit/connect`. After a change, run `npm run generate`. */
export * from './plugin/data.js';
export * from './plugin/plugins.js';
export * from './plugin/settings.js';
