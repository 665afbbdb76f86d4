import type { Cluster } from '../../client/api.js';
import type { Memory } from '../state/memory.js';
import type { StateFolder } from '../state/state-folder.js';
import type { BadRecords } from '../tasks/bad-records.js';
import type { Topology } from '../topology/plan.js';
import type { Schemas } from './schemas.js';
import type { Settings } from './settings.js';
import type { Topics } from './topics.js';
/** What the parts of a running application share. */
export interface StreamsContext {
    /** New at each start. */
    readonly processId: string;
    readonly topology: Topology;
    readonly settings: Settings;
    readonly cluster: Cluster;
    readonly topics: Topics;
    readonly schemas: Schemas;
    readonly folder: StateFolder;
    readonly memory: Memory;
    readonly badRecords: BadRecords;
}
/** How work in the background reaches the worker's loop. */
export interface Alarm {
    readonly wake: () => void;
    /** The loop throws the error. */
    readonly fail: (error: unknown) => void;
}
