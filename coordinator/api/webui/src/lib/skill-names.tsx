// The display names of a model's skills.

import { type ComponentChildren, createContext } from 'preact'
import { useContext } from 'preact/hooks'
import { useNow, useOnce } from './live'
import type { SkillNames } from './types'

const refreshMs = 5_000

const Names = createContext<SkillNames | undefined>(undefined)

// WithSkillNames loads the names for its children. An empty model means the default model.
export function WithSkillNames({ model, children }: { model: string; children: ComponentChildren }) {
  const turn = Math.floor(useNow(refreshMs) / refreshMs)
  const names = useOnce<SkillNames>(`/v1/skills?${new URLSearchParams({ model })}`, turn).value
  return <Names.Provider value={names}>{children}</Names.Provider>
}

// useServedModels returns the models that receive traffic, the default model first.
export function useServedModels(): string[] {
  return useContext(Names)?.models ?? []
}

// useSkillName returns a function that gives a skill's display name, or else its ID.
export function useSkillName(): (skill: string) => string {
  return namerOf(useContext(Names)?.names)
}

// namerOf returns a function that looks up a skill's display name, and falls back to its ID.
export function namerOf(known: Record<string, string> | null | undefined): (skill: string) => string {
  const names = known ?? {}
  return (skill) => (Object.hasOwn(names, skill) && names[skill]) || skill
}
