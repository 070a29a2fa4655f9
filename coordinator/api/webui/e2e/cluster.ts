// Clusters of real processes for the browser tests. Each has its own directory and loopback ports.

import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer as createHTTPServer, type Server } from 'node:http'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'

const binary = resolve(import.meta.dirname, '../../../../bin/cohort')

// Ports are below the ephemeral range, so an outgoing connection cannot take one before its process listens on it.
// They are also below the ports of the Go tests, which may run at the same time.
let nextPort = randomInt(10_000, 19_000)

async function freePort(): Promise<number> {
  for (;;) {
    const port = nextPort++
    const free = await new Promise<boolean>((done) => {
      const server = createServer().once('error', () => done(false))
      server.listen(port, '127.0.0.1', () => server.close(() => done(true)))
    })
    if (free) return port
  }
}

function alertsOf(port: number, moreRules: string[]): string {
  return `alerts:
  receivers: [{name: hook, kind: webhook, url: "http://127.0.0.1:${port}/"}]
  keep_defaults: false
  rules: [{name: broken, when: job-failed, group: [job], to: [hook]}${moreRules.map((r) => `, ${r}`).join('')}]
`
}

export class Cluster {
  private receiver: Server | undefined

  private constructor(
    readonly folder: string,
    readonly url: string,
    private readonly process: ChildProcess,
  ) {}

  // dev starts a development cluster with workers and no authentication, and a webhook for its alerts.
  static async dev(workers = 2, moreRules: string[] = []): Promise<Cluster> {
    const receiver = createHTTPServer((_, reply) => reply.end()).listen(0, '127.0.0.1')
    await new Promise((done) => receiver.once('listening', done))
    const folder = mkdtempSync(join(tmpdir(), 'cohort-page-'))
    const address = `127.0.0.1:${await freePort()}`
    const file = join(folder, 'alerts.yaml')
    writeFileSync(file, alertsOf((receiver.address() as AddressInfo).port, moreRules))
    const flags = ['dev', '--http', address, '--data-dir', join(folder, 'data'), '--alerts', file]
    flags.push('--workers', String(workers))
    const cluster = await Cluster.start(folder, `http://${address}`, flags)
    cluster.receiver = receiver
    return cluster
  }

  // guarded starts a coordinator with TLS and roles, and no workers. Users log in at the given issuer.
  static async guarded(issuer: string): Promise<Cluster> {
    const login = (url: string) =>
      `login: {issuer: "${issuer}", client_id: cohort, groups: {research: viewer, staff: teacher}, page: "${url}/"}`
    // With the default rules, the no-workers alert would fire after a minute and change the screens.
    const alerts = 'alerts: {keep_defaults: false, rules: [{name: broken, when: job-failed}]}'
    return Cluster.coordinator('c1', 'https', (url) => ['tls: {mode: on}', login(url), alerts])
  }

  // alone starts a single coordinator without authentication or workers.
  static alone(): Promise<Cluster> {
    return Cluster.coordinator('c1', 'http', () => [])
  }

  // three starts three coordinators without authentication or workers.
  static async three(): Promise<Cluster[]> {
    const first = await Cluster.alone()
    const join = `join: ["${new URL(first.url).host}"]`
    const others = ['c2', 'c3'].map((id) => Cluster.coordinator(id, 'http', () => [join]))
    return [first, ...(await Promise.all(others))]
  }

  private static async coordinator(
    id: string,
    scheme: string,
    more: (url: string) => string[],
  ): Promise<Cluster> {
    const folder = mkdtempSync(join(tmpdir(), 'cohort-page-'))
    const names = ['http', 'raft', 'gossip', 'stream', 'routes']
    const ports = await Promise.all(names.map(freePort))
    const url = `${scheme}://127.0.0.1:${ports[0]}`
    const addresses = names.map((name, k) => `${name}: 127.0.0.1:${ports[k]}`)
    const file = join(folder, 'coordinator.yaml')
    writeFileSync(
      file,
      [`id: ${id}`, `data_dir: ${join(folder, 'data')}`, ...addresses, ...more(url)].join('\n'),
    )
    return Cluster.start(folder, url, ['coordinator', '--config', file])
  }

  private static async start(folder: string, url: string, flags: string[]): Promise<Cluster> {
    const cluster = new Cluster(folder, url, spawn(binary, flags, { cwd: folder, stdio: 'ignore' }))
    const until = Date.now() + 30_000
    for (;;) {
      try {
        cluster.run('job', 'list')
        return cluster
      } catch (err) {
        if (Date.now() > until) throw err
        await new Promise((done) => setTimeout(done, 200))
      }
    }
  }

  // run runs a cohort command against the cluster and returns its standard output.
  run(...args: string[]): string {
    const env: NodeJS.ProcessEnv = { PATH: process.env.PATH, HOME: this.folder, COHORT_ADDR: this.url }
    if (this.url.startsWith('https:')) {
      env.COHORT_TOKEN = readFileSync(join(this.folder, 'data', 'admin.token'), 'utf8').trim()
    }
    return execFileSync(binary, args, { cwd: this.folder, env, encoding: 'utf8', stdio: 'pipe' }).trim()
  }

  // submit submits a job file and returns the job's ID without waiting for the job.
  submit(file: string): string {
    const name = join(this.folder, 'job.yaml')
    writeFileSync(name, file)
    return this.run('job', 'run', '-d', '-q', name)
  }

  // runJob submits a job file and waits for the job to end.
  runJob(file: string): void {
    this.run('job', 'wait', this.submit(file))
  }

  // whileFrozen suspends the process until `run` ends. Its connections stay open.
  async whileFrozen(run: () => Promise<void>): Promise<void> {
    this.process.kill('SIGSTOP')
    try {
      await run()
    } finally {
      this.process.kill('SIGCONT')
    }
  }

  async close(): Promise<void> {
    const ended = new Promise((done) => this.process.once('exit', done))
    this.process.kill('SIGTERM')
    await ended
    this.receiver?.close()
    rmSync(this.folder, { recursive: true, force: true })
  }
}
