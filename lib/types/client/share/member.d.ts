/** A member of a share group. Its heartbeats bring the partitions to fetch from. Nothing is revoked, because others may have them too. */
import { ShareGroupHeartbeat } from '../../common/protocol/apis/share-group-heartbeat.js';
import type { DecodedResponse } from '../../common/protocol/schema.js';
import { type Background } from '../consumer/background.js';
type Response = DecodedResponse<typeof ShareGroupHeartbeat>;
export declare class ShareMember {
    #private;
    readonly id: string;
    assignment: NonNullable<Response['assignment']>['topicPartitions'];
    constructor(background: Background, onAssignment: () => void);
    /** Joins the group, or changes the subscription. */
    join(topics: readonly string[]): void;
    /** Never rejects. The member may join again. */
    leave(): Promise<void>;
}
export {};
