export interface ProcessNote {
    readonly changelogs?: readonly string[];
    /** After a crash, the successor ends this process's transaction and membership, so nobody waits for their timeouts. */
    readonly processId?: string;
    readonly memberId?: string;
}
export declare class StateFolder {
    #private;
    readonly path: string;
    readonly formerNote: ProcessNote;
    constructor(stateDir: string, applicationId: string);
    fileOf(task: string): string;
    /** The tasks that have a file. */
    tasks(): string[];
    leaveNote(note: ProcessNote): void;
    close(): void;
}
