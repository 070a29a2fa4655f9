// The model of a teacher screen, and the display names of its skills.

import { type ComponentChildren, createContext } from 'preact'
import { useContext, useEffect } from 'preact/hooks'
import { Loaded } from '../ui/hint'
import { type Live, useNow, useOnce } from './live'
import { setQuery } from './route'
import type { SkillNames } from './types'

const refreshMs = 5_000

const Names = createContext<SkillNames | undefined>(undefined)

interface Props {
  model: string // the URL parameter "model"
  children: ComponentChildren
}

function useRefreshedNames(path: string): Live<SkillNames> {
  return useOnce<SkillNames>(path, Math.floor(useNow(refreshMs) / refreshMs))
}

// WithModel loads the names of the URL's model for its children.
export function WithModel({ model, children }: Props) {
  if (!model) return <WithDefaultModel>{children}</WithDefaultModel>
  return <WithSkillNames model={model}>{children}</WithSkillNames>
}

function WithSkillNames({ model, children }: Props) {
  const names = useRefreshedNames(`/v1/skills?${new URLSearchParams({ model })}`).value
  return <Names.Provider value={names}>{children}</Names.Provider>
}

// WithDefaultModel adds the default model to the URL, so that a bookmark keeps its course. It shows its children only
// if there is no such model, because each of their lookups is recorded in the audit trail.
function WithDefaultModel({ children }: { children: ComponentChildren }) {
  const names = useRefreshedNames('/v1/skills')
  const model = names.value?.model
  useEffect(() => {
    if (model) setQuery('model', model)
  })
  if (!names.error && model !== '') return <Loaded live={model ? {} : names}>{() => null}</Loaded>
  return <Names.Provider value={names.value}>{children}</Names.Provider>
}

// useServedModels returns the models that receive traffic, the default model first.
export function useServedModels(): string[] {
  return useContext(Names)?.models ?? []
}

// useSkillName returns a function that gives a skill's display name, or else its ID.
export function useSkillName(): (skill: string) => string {
  return namerOf(useContext(Names)?.names)
}

// namerOf returns a function that looks up a skill's display name, and falls back to its ID. A combination such
// as "1+4" gets the names of its skills.
export function namerOf(known: Record<string, string> | null | undefined): (skill: string) => string {
  const names = known ?? {}
  const find = (skill: string) => Object.hasOwn(names, skill) && names[skill]
  return (skill) => {
    const parts = skill.split('+')
    const isCombination = parts.every(Boolean) && parts.some(find)
    return find(skill) || (isCombination ? parts.map((part) => find(part) || part).join(' + ') : skill)
  }
}
