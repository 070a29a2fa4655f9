// The trials of a hyperparameter search.

import { settingLabel } from './compare'
import type { Status, Value } from './types'

// Trial has the fields of wire.TrialView that the screens use.
export interface Trial {
  number: number
  rung: number
  status: Status
  reason: string
  epochs: number
  value: number | null
  params: Record<string, Value> | null
  pruned?: boolean
  best?: boolean
  started_ms: number
  ended_ms: number
}

export type ScoredTrial = Trial & { value: number }

// searchedKeys returns the keys of the search space.
export function searchedKeys(trials: Trial[]): string[] {
  return [...new Set(trials.flatMap((t) => Object.keys(t.params ?? {})))].sort()
}

// stateOf returns the state that a table shows for a trial.
export function stateOf(trial: Trial): string {
  return trial.pruned ? 'pruned' : trial.status
}

// paramLabel formats a trial's value of a key. It returns undefined if the value is unknown.
export function paramLabel(trial: Trial, key: string): string | undefined {
  const value = trial.params?.[key] ?? undefined
  return value === undefined ? undefined : settingLabel(value)
}

// scoredTrials returns the trials that have an AUC and have not failed.
export function scoredTrials(trials: Trial[]): ScoredTrial[] {
  return trials.filter((t): t is ScoredTrial => t.value !== null && t.status !== 'failed')
}

// bestSoFar returns the highest AUC up to each trial.
export function bestSoFar(trials: ScoredTrial[]): number[] {
  let best = -Infinity
  return trials.map((t) => {
    best = Math.max(best, t.value)
    return best
  })
}
