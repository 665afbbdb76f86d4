/**
 * Notices a redeploy that would leave a store wrong. The offset of each input has a mark that lists the stores behind it:
 *
 *   a hash of the changelog's name and id (5 characters) | the fingerprint of the store's steps, or MISSED (4 characters)
 *
 * A topology without a listed store keeps its entry, and makes it MISSED with the first record. After an accepted change, the
 * entry also has the former fingerprint, for a rollback. Such entries have their own mark.
 * The value of each mark is the offset, because Java carries marks on to later offsets.
 */
import type { GroupOffset, PartitionOffset } from '../../client/api.js';
import { type OffsetMetadata } from '../tasks/offset-metadata.js';
import { type Topology } from '../topology/plan.js';
import type { Settings } from './settings.js';
export type HistoryMarks = (offset: number, hasProcessed: boolean) => OffsetMetadata['marks'];
export declare class StoreHistory {
    #private;
    constructor({ subtopologies }: Topology, settings: Settings, topicIds: ReadonlyMap<string, string>, keepsState: () => boolean);
    /**
     * Call it before the `missing` changelogs are created. `offsets` are those of the topology's inputs. `leftBehind` is a further problem,
     * which the token accepts too.
     */
    check(offsets: readonly GroupOffset[], missing: readonly string[], resetAdvice: string, leftBehind?: string): void;
    /** The marks of an input that starts at this offset. */
    marksFrom(start: PartitionOffset): HistoryMarks;
    /** The topic's offsets are committed without these marks. */
    reportNoRoom(topic: string): void;
}
