import type { Model } from './types'

// countVersions returns the number of versions that a model still has. The field `versions` also counts the
// deleted versions.
export function countVersions(m: Pick<Model, 'versions' | 'deleted_versions'>): number {
  return m.versions - (m.deleted_versions ?? 0)
}
