import { withBody } from '../lib/api'
import { useNow, useOnce, usePolled } from '../lib/live'
import { joinModels, type LoggedModel, type RegisteredVersion } from '../lib/logged-models'
import { callPath, type LoggedRun } from '../lib/mlflow'
import { link } from '../lib/route'
import { Name } from '../ui/clamp'
import { Loaded } from '../ui/hint'
import { State } from '../ui/state'
import { placeLink } from './run-artifacts'

// refreshGap is in milliseconds. Both searches scan all models, so they are repeated less often than other calls.
const refreshGap = 15_000

// LoggedModels lists a run's models with their files, registered versions and aliases. It is hidden if there are none.
export function LoggedModels({ run, query }: { run: LoggedRun; query: URLSearchParams }) {
  const { run_id: id, experiment_id: experiment } = run.info
  const turn = useNow(refreshGap)
  const search = { experiment_ids: [experiment], filter: `source_run_id = '${id}'`, max_results: 100 }
  const logged = useOnce<{ models: LoggedModel[]; next_page_token?: string }>(
    withBody(callPath('logged-models/search'), search),
    turn,
  )
  const registered = useOnce<{ model_versions: RegisteredVersion[] }>(
    callPath('model-versions/search', { filter: `run_id = '${id}'` }),
    turn,
  )
  const versions = (logged.value && registered.value?.model_versions) ?? []
  const models = joinModels(run, logged.value?.models ?? [], versions)
  const error = logged.error ?? registered.error
  if (models.length === 0 && !error) return null
  return (
    <section aria-label="Logged models">
      <h2>Logged models</h2>
      <Loaded live={error ? { error } : { value: models }}>
        {(all) => (
          <ul class="logged-models">
            {all.map((m, k) => (
              <li key={k}>
                <strong>
                  <Name of={m.name} />
                </strong>
                {m.status === 'LOGGED_MODEL_PENDING' && <State of="pending" />}
                {m.status === 'LOGGED_MODEL_UPLOAD_FAILED' && <State of="failed" text="upload failed" />}
                {m.files && (
                  <a href={placeLink(id, query, m.files)} aria-label={`Files of ${m.name}`}>
                    Files
                  </a>
                )}
                {registered.value && m.versions.length === 0 && <span class="dim">not registered</span>}
                {m.versions.map((v) => (
                  <Version key={`${v.name} ${v.version}`} version={v} />
                ))}
              </li>
            ))}
          </ul>
        )}
      </Loaded>
      {logged.value?.next_page_token && <p class="dim">Only the newest 100 logged models are listed.</p>}
    </section>
  )
}

// Version reads the aliases from the registered model, because search results have none. Versions of one model share
// that request.
function Version({ version: v }: { version: RegisteredVersion }) {
  const model = usePolled<{ registered_model: { aliases?: { alias: string; version: string }[] } }>(
    callPath('registered-models/get', { name: v.name }),
  )
  const aliases = model.value?.registered_model.aliases?.filter((a) => a.version === v.version) ?? []
  return (
    <span class="chosen">
      <a href={link(['models', v.name, v.version])}>
        {v.name}@{v.version}
      </a>
      {v.current_stage !== 'None' && <State of={v.current_stage.toLowerCase()} />}
      {aliases.map((a) => (
        <code key={a.alias}>@{a.alias}</code>
      ))}
    </span>
  )
}
