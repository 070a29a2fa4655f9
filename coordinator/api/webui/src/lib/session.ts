// The current user and their permissions.

import { createContext } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import { ApiError, read, sleep } from './api'
import { hasToken, onToken } from './token'
import type { Job, Role, WhoAmI } from './types'

export type Session =
  | { kind: 'asking'; lost?: boolean } // lost: the coordinator is not responding
  | { kind: 'stranger'; why: string } // the user must log in
  | { kind: 'known'; who: WhoAmI }

// may reports whether a user has the needed role, or a role that includes it.
export function may({ role, also }: WhoAmI, needed: Role): boolean {
  if (role === 'admin' || (role === 'operator' && needed !== 'admin')) return true
  if (role === 'researcher' && needed === 'viewer') return true
  return role === needed || (also?.split(' ').includes(needed) ?? false)
}

// mayChange reports whether a user may stop, retry and mark a job.
export function mayChange(who: WhoAmI, job: Pick<Job, 'owner' | 'register_only'>): boolean {
  const isOwnExperiment = job.owner === who.name && job.register_only === true
  return may(who, isOwnExperiment ? 'researcher' : 'operator')
}

const Person = createContext<WhoAmI>({ name: '', role: 'viewer' })
export const PersonProvider = Person.Provider

export function usePerson(): WhoAmI {
  return useContext(Person)
}

export function useMay(needed: Role): boolean {
  return may(usePerson(), needed)
}

// useSession asks the cluster who the current user is, and asks again whenever the token changes.
export function useSession(): Session {
  const [session, setSession] = useState<Session>({ kind: 'asking' })
  useEffect(() => {
    let round = 0
    const ask = async () => {
      const mine = ++round
      while (mine === round) {
        try {
          const { value } = await read<WhoAmI>('/v1/whoami')
          if (mine === round) setSession({ kind: 'known', who: value })
          return
        } catch (err) {
          if (mine !== round) return
          if (!(err instanceof ApiError && err.passing)) {
            const needsLogin = err instanceof ApiError && err.code === 'unauthenticated'
            const message = err instanceof Error ? err.message : String(err)
            setSession({ kind: 'stranger', why: needsLogin ? 'Log in to use this cluster.' : message })
            return
          }
          setSession({ kind: 'asking', lost: true })
          await sleep(err.backoff(1_000))
        }
      }
    }
    void ask()
    const end = onToken(() => {
      if (!hasToken()) setSession({ kind: 'asking' }) // hide the data even if the coordinator never responds
      void ask()
    })
    return () => {
      round = -1
      end()
    }
  }, [])
  return session
}
