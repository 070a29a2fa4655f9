// A minimal OpenID Connect provider for tests. It logs every visitor in as "ann".

import { createHash, generateKeyPairSync, randomUUID, sign } from 'node:crypto'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'

const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })

function encode(value: unknown): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url')
}

async function bodyOf(request: IncomingMessage): Promise<URLSearchParams> {
  const parts: Buffer[] = []
  for await (const part of request) parts.push(part as Buffer)
  return new URLSearchParams(Buffer.concat(parts).toString())
}

export class Provider {
  groups = ['research'] // of the next visitor
  prompt: string | null = null // of the latest authorization request
  private readonly server: Server
  private readonly codes = new Map<string, URLSearchParams>()

  constructor() {
    this.server = createServer((request, reply) => void this.answer(request, reply))
  }

  async start(): Promise<void> {
    await new Promise<void>((done) => this.server.listen(0, '127.0.0.1', done))
  }

  close(): void {
    this.server.closeAllConnections()
    this.server.close()
  }

  get url(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`
  }

  private async answer(request: IncomingMessage, reply: ServerResponse) {
    const at = new URL(request.url ?? '/', this.url)
    const send = (value: unknown, status = 200) =>
      reply.writeHead(status, { 'Content-Type': 'application/json' }).end(JSON.stringify(value))
    if (at.pathname === '/auth') {
      const code = randomUUID()
      this.prompt = at.searchParams.get('prompt')
      this.codes.set(code, at.searchParams)
      const back = new URL(at.searchParams.get('redirect_uri') ?? '')
      back.search = new URLSearchParams({ code, state: at.searchParams.get('state') ?? '' }).toString()
      reply.writeHead(302, { Location: back.href }).end()
    } else if (at.pathname === '/token') {
      const token = this.exchange(await bodyOf(request))
      if (token) send({ access_token: 'a', token_type: 'Bearer', id_token: token })
      else send({ error: 'invalid_grant' }, 400)
    } else if (at.pathname === '/keys') {
      send({ keys: [{ ...publicKey.export({ format: 'jwk' }), kid: 'k', use: 'sig', alg: 'ES256' }] })
    } else {
      send({
        issuer: this.url,
        authorization_endpoint: `${this.url}/auth`,
        token_endpoint: `${this.url}/token`,
        jwks_uri: `${this.url}/keys`,
        id_token_signing_alg_values_supported: ['ES256'],
      })
    }
  }

  // exchange returns an ID token for an authorization code. The code is valid once, and only with the
  // matching PKCE verifier (RFC 7636).
  private exchange(body: URLSearchParams): string | undefined {
    const asked = this.codes.get(body.get('code') ?? '')
    this.codes.delete(body.get('code') ?? '')
    const proof = createHash('sha256')
      .update(body.get('code_verifier') ?? '')
      .digest('base64url')
    if (asked?.get('code_challenge') !== proof) return undefined
    const now = Math.floor(Date.now() / 1_000)
    const claims = {
      iss: this.url,
      aud: 'cohort',
      sub: 'ann',
      preferred_username: 'ann',
      groups: this.groups,
    }
    const payload = encode({ ...claims, iat: now, exp: now + 60, nonce: asked.get('nonce') })
    const text = `${encode({ alg: 'ES256', kid: 'k' })}.${payload}`
    const signature = sign('sha256', Buffer.from(text), { key: privateKey, dsaEncoding: 'ieee-p1363' })
    return `${text}.${signature.toString('base64url')}`
  }
}
