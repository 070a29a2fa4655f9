import type { FunctionComponent } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { type Live, useLive, useOnce } from './lib/live'
import { logOut } from './lib/login'
import { link, type Route, useRoute } from './lib/route'
import { matchRoute, type RoutePattern } from './lib/routes'
import { may, PersonProvider, useSession } from './lib/session'
import { hasToken } from './lib/token'
import type { Alert, Coordinator, Role, WhoAmI } from './lib/types'
import { AlertsScreen } from './screens/alerts'
import { ClassScreen } from './screens/class'
import { Cluster } from './screens/cluster'
import { Compare } from './screens/compare'
import { Data } from './screens/data'
import { ItemsScreen } from './screens/items'
import { JobScreen } from './screens/job'
import { Jobs } from './screens/jobs'
import { LogIn } from './screens/login'
import { Models } from './screens/models'
import { OverviewScreen } from './screens/overview'
import { RunScreen } from './screens/run'
import { Runs } from './screens/runs'
import { Schedules } from './screens/schedules'
import { Serving } from './screens/serving'
import { StudentScreen } from './screens/student'
import { WholeText } from './ui/whole-text'

const groups = ['Teachers', 'Researchers', 'Operators'] as const

interface Screen {
  name: RoutePattern
  group?: (typeof groups)[number] // who uses the screen; without a group, it is at the top of the menu
  title: string
  needs: Role
  show: FunctionComponent<{ route: Route }>
}

const screens: Screen[] = [
  { name: 'overview', title: 'Overview', needs: 'viewer', show: OverviewScreen },
  {
    name: 'jobs',
    group: 'Researchers',
    title: 'Jobs',
    needs: 'viewer',
    show: ({ route }) => (route.parts[1] ? <JobScreen route={route} /> : <Jobs route={route} />),
  },
  { name: 'compare', group: 'Researchers', title: 'Compare', needs: 'viewer', show: Compare },
  {
    name: 'runs',
    group: 'Researchers',
    title: 'Runs',
    needs: 'viewer',
    show: ({ route }) => (route.parts[1] ? <RunScreen route={route} /> : <Runs route={route} />),
  },
  { name: 'data', group: 'Researchers', title: 'Data', needs: 'viewer', show: Data },
  { name: 'schedules', group: 'Operators', title: 'Schedules', needs: 'viewer', show: Schedules },
  { name: 'models', group: 'Researchers', title: 'Models', needs: 'viewer', show: Models },
  { name: 'serving', group: 'Operators', title: 'Serving', needs: 'viewer', show: Serving },
  { name: 'cluster', group: 'Operators', title: 'Cluster', needs: 'viewer', show: Cluster },
  { name: 'alerts', group: 'Operators', title: 'Alerts', needs: 'viewer', show: AlertsScreen },
  { name: 'class', group: 'Teachers', title: 'Class', needs: 'teacher', show: ClassScreen },
  { name: 'students', group: 'Teachers', title: 'Student', needs: 'teacher', show: StudentScreen },
  { name: 'items', group: 'Teachers', title: 'Questions', needs: 'teacher', show: ItemsScreen },
]

export function App() {
  const session = useSession()
  if (session.kind === 'asking')
    return session.lost ? (
      <Silent />
    ) : (
      <header>
        <Brand />
      </header>
    )
  if (session.kind === 'stranger') return <LogIn why={session.why} />
  return (
    <PersonProvider value={session.who}>
      <Page who={session.who} />
    </PersonProvider>
  )
}

function Brand() {
  return (
    <a class="brand" href="#/">
      <img src="/assets/icon.svg" alt="" width="24" height="24" /> cohort
    </a>
  )
}

function Silent() {
  return (
    <main class="login">
      <h1>cohort</h1>
      <p class="lost" role="status">
        This coordinator is not responding, or the cluster has no leader. This page will reconnect
        automatically.
      </p>
    </main>
  )
}

function Page({ who }: { who: WhoAmI }) {
  const route = useRoute()
  const main = useRef<HTMLElement>(null)
  const seen = screens.filter((s) => may(who, s.needs))
  const exists = route.parts.length === 0 || matchRoute(route.parts) !== undefined
  const isHome = (route.parts[0] ?? 'overview') === 'overview' // a teacher's home is the Class screen
  const screen = exists ? seen.find((s) => isHome || s.name === route.parts[0]) : undefined
  const at = route.parts.slice(0, 2).join('/')
  useEffect(() => {
    document.title = `${route.parts[1] ?? screen?.title ?? 'Page not found'} · cohort`
  }, [route.parts[1], screen])
  useFocusOnChange(main, at)
  return (
    <>
      <Head who={who} screens={seen} current={screen?.name} skip={() => main.current?.focus()} />
      <main ref={main} tabIndex={-1}>
        {screen ? <screen.show route={route} key={at} /> : <Nowhere who={who} />}
        <WholeText />
      </main>
    </>
  )
}

// useFocusOnChange moves the focus to the main content when another view opens, as a page load would.
function useFocusOnChange(main: { current: HTMLElement | null }, at: string) {
  const last = useRef(at)
  useEffect(() => {
    if (last.current === at) return
    last.current = at
    main.current?.focus({ preventScroll: true })
    scrollTo(0, 0)
  }, [main, at])
}

interface HeadProps {
  who: WhoAmI
  screens: Screen[]
  current: string | undefined
  skip: () => void
}

function Head({ who, screens, current, skip }: HeadProps) {
  const [open, setOpen] = useState(false)
  const reader = may(who, 'viewer')
  const alerts = useLive<Alert[]>(reader ? '/v1/alerts?ended=5' : undefined)
  const firing = alerts.value?.filter((a) => a.status === 'firing' && !a.silence).length ?? 0
  const linksOf = (group: Screen['group']) =>
    screens
      .filter((s) => s.group === group)
      .map((s) => (
        <a
          key={s.name}
          href={link([s.name])}
          aria-current={s.name === current ? 'page' : undefined}
          onClick={() => setOpen(false)}
        >
          {s.title}
          {s.name === 'alerts' && firing > 0 && (
            <span class="badge">
              {firing}
              <span class="unseen"> firing alerts</span>
            </span>
          )}
        </a>
      ))
  return (
    <header>
      <button type="button" class="skip" onClick={skip}>
        Skip to content
      </button>
      <Brand />
      <button type="button" class="menu" aria-expanded={open} onClick={() => setOpen(!open)}>
        Menu
      </button>
      <nav aria-label="Main" class={open ? 'open' : ''}>
        {linksOf(undefined)}
        {groups
          .filter((group) => screens.some((s) => s.group === group))
          .map((group) => (
            <fieldset key={group}>
              <legend>{group}</legend>
              {linksOf(group)}
            </fieldset>
          ))}
        <span class="who">
          {hasToken()
            ? `${who.name || 'admin'} · ${[who.role, ...(who.also?.split(' ') ?? [])].join(', ')}`
            : 'No login required'}
          {hasToken() && (
            <button type="button" class="quiet" onClick={() => void logOut()}>
              Log out
            </button>
          )}
        </span>
      </nav>
      <Lost lost={alerts.lost} reader={reader} />
    </header>
  )
}

// Lost shows a banner while this coordinator or the cluster is not responding, with links to the other coordinators.
function Lost({ lost, reader }: { lost: Live<unknown>['lost']; reader: boolean }) {
  const others = useOnce<Coordinator[]>(reader ? '/v1/coordinators' : undefined).value
  if (!lost) return null
  const up = (others ?? []).filter((c) => c.http && c.http !== location.host)
  return (
    <p class="lost" role="status">
      {lost} is not responding. The data shown may be out of date.
      {up.length > 0 && ' Other coordinators: '}
      {up.map((c) => (
        <a key={c.id} href={`${location.protocol}//${c.http}/${location.hash}`}>
          {c.id}{' '}
        </a>
      ))}
    </p>
  )
}

function Nowhere({ who }: { who: WhoAmI }) {
  return (
    <div class="hint">
      <h1>Page not found</h1>
      <p>
        {who.role !== 'app'
          ? 'This page does not exist, or your role cannot view it. Choose a page from the menu.'
          : `The role ${who.role} is for programs. To use the web UI, log in as a teacher, viewer, researcher, operator or admin.`}
      </p>
    </div>
  )
}
