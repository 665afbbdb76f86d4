import { type PartitionOffset } from '../../client/api.js';
import type { InputRecord } from '../tasks/host.js';
import type { StreamsContext } from './context.js';
export declare class TableBacklog {
    #private;
    /** Only the first gap counts, because it is the oldest. */
    isChecked: boolean;
    constructor(context: StreamsContext, start: PartitionOffset, isJoined: boolean, warn: (message: string) => void);
    receive({ offset, timestamp }: InputRecord): void;
}
