import { expect, test } from 'vitest'
import { outageOf, stateOf } from './quorum'

const up = { alive: true, voter: true, leader: false }
const down = { ...up, alive: false }
const leader = { ...up, leader: true }

test.each([
  { all: [leader, up, down], outage: undefined, states: ['ready', 'ready', 'down'] },
  {
    all: [leader, up, { ...up, fault: 'it stores nothing' }],
    outage: undefined,
    states: ['ready', 'ready', 'stalled'],
  },
  {
    all: [{ ...leader, fault: 'it cannot commit' }, up, up],
    outage: 'it cannot commit',
    states: ['no quorum', 'no quorum', 'no quorum'],
  },
  {
    all: [up, down, down],
    outage: '1 of 3 coordinators are up, and 2 are needed',
    states: ['no quorum', 'down', 'down'],
  },
  {
    all: [up, up, down],
    outage: 'this coordinator knows no leader',
    states: ['no quorum', 'no quorum', 'down'],
  },
])('the states are $states if the outage is $outage', ({ all, outage, states }) => {
  expect(outageOf(all)).toBe(outage)
  expect(all.map((c) => stateOf(c, all))).toEqual(states)
})
