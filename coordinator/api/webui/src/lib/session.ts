// Who uses the page, and what their role may do.

import { createContext } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import { ApiError, read, sleep } from './api'
import { onToken } from './token'
import type { Role, WhoAmI } from './types'

export type Session =
  | { kind: 'asking'; lost?: boolean } // lost: nobody answers
  | { kind: 'stranger'; why: string } // the cluster wants a token
  | { kind: 'known'; who: WhoAmI }

const ranks: Role[] = ['viewer', 'operator', 'admin']

// may says whether a role includes another: an admin may do what an operator may.
export function may(role: Role, needed: Role): boolean {
  return role === needed || (ranks.includes(role) && ranks.indexOf(role) >= ranks.indexOf(needed))
}

const Person = createContext<WhoAmI>({ name: '', role: 'viewer' })
export const PersonProvider = Person.Provider

export function usePerson(): WhoAmI {
  return useContext(Person)
}

export function useMay(needed: Role): boolean {
  return may(usePerson().role, needed)
}

// useSession asks the cluster who uses the page, again after each change of the token.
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
    const end = onToken(() => void ask())
    return () => {
      round = -1
      end()
    }
  }, [])
  return session
}
