export * from '../../diagnosis/known-problems.ts'
