// The user's token. It is kept in sessionStorage, so it is discarded when the tab closes.

const key = 'cohort.token'
const sessionKey = 'cohort.session' // set if this browser's single sign-on created the token
const changed = new EventTarget()

export function bearer(): Record<string, string> {
  const token = sessionStorage.getItem(key)
  return token ? { Authorization: `Bearer ${token}` } : {}
}

export function keepToken(token: string, origin: 'pasted' | 'login' = 'pasted'): void {
  refused = ''
  sessionStorage.setItem(key, token)
  if (origin === 'login') sessionStorage.setItem(sessionKey, 'true')
  else sessionStorage.removeItem(sessionKey)
  changed.dispatchEvent(new Event('change'))
}

// sessionToken returns the token if this browser's single sign-on created it, and otherwise null.
export function sessionToken(): string | null {
  return sessionStorage.getItem(sessionKey) ? sessionStorage.getItem(key) : null
}

let refused = ''

// forgetToken removes the token from this tab. `why` tells the user why the token was rejected.
export function forgetToken(why = ''): void {
  if (!hasToken()) return
  refused = why
  sessionStorage.removeItem(key)
  sessionStorage.removeItem(sessionKey)
  changed.dispatchEvent(new Event('change'))
}

// refuse records why a login failed.
export function refuse(why: string): void {
  refused = why
}

// whyRefused returns why the last token or login was rejected, or an empty string.
export function whyRefused(): string {
  return refused
}

export function hasToken(): boolean {
  return sessionStorage.getItem(key) !== null
}

// onToken calls f whenever the token changes. It returns a function that unsubscribes.
export function onToken(f: () => void): () => void {
  changed.addEventListener('change', f)
  return () => changed.removeEventListener('change', f)
}
