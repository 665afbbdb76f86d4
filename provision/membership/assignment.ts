/** Decides which replicas move when a node is added or removed. The console shares these plans. */
export * from '../../common/replica-moves.ts'
