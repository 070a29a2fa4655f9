// What the list of coordinators says about the cluster's quorum.

import type { Coordinator } from './types'

type Member = Pick<Coordinator, 'alive' | 'voter' | 'leader' | 'fault'>

// outageOf returns why the cluster accepts no writes, or undefined if it has a working leader.
export function outageOf(all: Member[]): string | undefined {
  const leader = all.find((c) => c.leader)
  if (leader) return leader.fault
  const voters = all.filter((c) => c.voter)
  const up = voters.filter((c) => c.alive).length
  const needed = Math.floor(voters.length / 2) + 1
  if (up < needed) return `${up} of ${voters.length} coordinators are up, and ${needed} are needed`
  return 'this coordinator knows no leader'
}

// stateOf returns the state of one of the coordinators. None is ready without a quorum.
export function stateOf(c: Member, all: Member[]): string {
  if (!c.alive) return 'down'
  if (c.fault && !c.leader) return 'stalled'
  return outageOf(all) ? 'no quorum' : 'ready'
}
