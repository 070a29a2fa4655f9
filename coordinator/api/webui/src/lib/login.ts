// Login through the cluster's OpenID Connect provider, using the authorization code flow with PKCE (RFC
// 7636). The coordinator exchanges the code, so the web UI sends no requests to other hosts.

import { hex, randomText, read, write } from './api'
import { forgetToken, keepToken, sessionToken } from './token'

const key = 'cohort.login'
// loggedOutKey marks a logout in localStorage, because the next user may open another tab. The provider's own
// session continues, so it would otherwise log that user in as the previous one.
const loggedOutKey = 'cohort.logged-out'

// Started is the state that is saved while the user logs in at the provider.
interface Started {
  state: string
  verifier: string
  secret: string // its hash is the nonce of the ID token
  hash: string // the URL fragment to restore after the login
}

async function sha256(text: string): Promise<Uint8Array> {
  return new Uint8Array(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(text)))
}

function base64url(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '')
}

// loginAddress returns the provider's login URL, or undefined if the login cannot work from this origin. The
// provider redirects to a single registered URL, and crypto.subtle is available only in secure contexts.
export async function loginAddress(): Promise<URL | undefined> {
  try {
    const { page } = (await read<{ page?: string }>('/v1/login')).value
    const at = page ? new URL(page) : undefined
    return crypto.subtle && at?.searchParams.get('redirect_uri') === `${location.origin}/` ? at : undefined
  } catch {
    return undefined // the cluster has no provider, so users log in with tokens
  }
}

// startLogin saves the state that finishLogin needs, and returns the URL to navigate to.
export async function startLogin(at: URL): Promise<string> {
  const started: Started = {
    state: randomText(),
    verifier: randomText() + randomText(),
    secret: randomText() + randomText(),
    hash: location.hash,
  }
  sessionStorage.setItem(key, JSON.stringify(started))
  at.searchParams.set('state', started.state)
  at.searchParams.set('nonce', base64url(await sha256(started.secret)))
  at.searchParams.set('code_challenge', base64url(await sha256(started.verifier)))
  at.searchParams.set('code_challenge_method', 'S256')
  if (localStorage.getItem(loggedOutKey)) at.searchParams.set('prompt', 'login')
  return at.href
}

// finishLogin obtains a token if the provider has redirected the user back, and removes the authorization
// code from the URL. It returns an error message, or an empty string.
export async function finishLogin(): Promise<string> {
  const query = new URLSearchParams(location.search)
  const kept = sessionStorage.getItem(key)
  if (!query.has('state') || !kept) return ''
  const started: Started = JSON.parse(kept)
  sessionStorage.removeItem(key)
  history.replaceState(null, '', `/${started.hash}`)
  if (query.get('state') !== started.state) return 'This login was not started in this tab. Log in again.'
  const code = query.get('code')
  if (!code)
    return `The identity provider rejected the login: ${query.get('error_description') ?? query.get('error') ?? 'no reason given'}`
  try {
    const exchange = { code, verifier: started.verifier, redirect_uri: `${location.origin}/` }
    const { id_token } = await write<{ id_token: string }>('/v1/login/code', exchange)
    const token = randomText() + randomText()
    await write('/v1/login', { id_token, nonce: started.secret, hash: hex(await sha256(token)) })
    localStorage.removeItem(loggedOutKey) // not earlier, or leaving the provider's form would skip it next time
    keepToken(token, 'login')
    return ''
  } catch (err) {
    return err instanceof Error ? err.message : String(err)
  }
}

// logOut forgets the token at once, so that it works during an outage. It then revokes a token that this
// browser's login created. A pasted token stays valid, because its owner uses it elsewhere.
export async function logOut(): Promise<void> {
  const token = sessionToken()
  forgetToken()
  localStorage.setItem(loggedOutKey, 'true')
  if (!token) return
  try {
    await write('/v1/logout', {}, token, { keepalive: true }) // the user may close the tab next
  } catch {
    // No copy of the token remains in this tab, and the token expires with its login.
  }
}
