import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { ApiError } from '../lib/api'

export interface Field {
  name: string
  label: string
  value?: string | undefined
  choices?: [value: string, label: string][]
  prompt?: string // stands before the choices, so that the user must choose
  type?: 'date' | 'datetime-local' | 'number' | 'password' | 'lines'
  limits?: { min?: string | number; max?: string | number }
  optional?: boolean
}

type Values = Record<string, string>

interface Props {
  label: string // the label of the button that opens the dialog
  confirm?: string // the label of the submit button; defaults to label
  of?: string // names the target for screen readers, because many buttons may share a label
  title: string
  text?: string | undefined
  fields?: Field[]
  bad?: boolean // the action is destructive
  plan?: (values: Values) => Promise<string> // returns a preview to show before the user confirms
  run: (values: Values) => Promise<unknown>
}

// Ask is a button that opens a confirmation dialog with optional fields, and then runs an action.
export function Ask({ label, confirm, of, title, text, fields = [], bad, plan, run }: Props) {
  const dialog = useRef<HTMLDialogElement>(null)
  const [open, setOpen] = useState(false) // render the dialog only while open: cheaper, and its fields reset
  useLayoutEffect(() => {
    if (open) dialog.current?.showModal()
  }, [open])
  // Another label means another action, such as Resume after Pause, which the user has not chosen.
  useLayoutEffect(() => dialog.current?.close(), [label])
  const id = useId()
  const [busy, setBusy] = useState(false)
  const [fault, setFault] = useState('')
  const [planned, setPlanned] = useState('')
  const forget = () => {
    setFault('')
    setPlanned('')
  }
  const submit = async (event: SubmitEvent) => {
    event.preventDefault()
    const form = new FormData(event.currentTarget as HTMLFormElement)
    const values = Object.fromEntries([...form].map(([k, v]) => [k, String(v)]))
    setBusy(true)
    setFault('')
    try {
      if (plan && !planned) {
        setPlanned(await plan(values))
      } else {
        await run(values)
        dialog.current?.close()
      }
    } catch (err) {
      const mayApply = err instanceof ApiError && err.code === 'unreachable' && (!plan || planned)
      const message = err instanceof Error ? err.message : String(err)
      setFault(mayApply ? `${message} The action may still take effect.` : message)
    }
    setBusy(false)
  }
  return (
    <>
      <button type="button" class={bad ? 'bad' : ''} aria-haspopup="dialog" onClick={() => setOpen(true)}>
        {label}
        {of && <span class="unseen"> {of}</span>}
      </button>
      {open && (
        <dialog
          ref={dialog}
          aria-labelledby={id}
          onClose={() => {
            forget()
            setOpen(false)
          }}
        >
          <form onSubmit={submit} onInput={forget}>
            <h2 id={id}>{title}</h2>
            {text && <p>{text}</p>}
            {fields.map((f) => (
              <label key={f.name}>
                {f.label}
                <Input field={f} />
              </label>
            ))}
            {planned && (
              <p class="note" role="status">
                {planned}
              </p>
            )}
            {fault && (
              <p class="fault" role="alert">
                {fault}
              </p>
            )}
            <div class="buttons">
              <button type="button" onClick={() => dialog.current?.close()}>
                Cancel
              </button>
              <button type="submit" class={bad ? 'bad main' : 'main'} disabled={busy}>
                {busy ? 'Working…' : plan && !planned ? 'Preview' : (confirm ?? label)}
              </button>
            </div>
          </form>
        </dialog>
      )}
    </>
  )
}

function Input({ field: f }: { field: Field }) {
  if (f.type === 'lines') return <textarea name={f.name} rows={4} defaultValue={f.value ?? ''} />
  if (!f.choices) {
    return (
      <input
        name={f.name}
        type={(f.type ?? 'text') as 'text'}
        {...f.limits}
        defaultValue={f.value ?? ''}
        required={!f.optional}
      />
    )
  }
  return (
    <select name={f.name} required={f.prompt !== undefined}>
      {f.prompt && <option value="">{f.prompt}</option>}
      {f.choices.map(([value, label]) => (
        <option key={value} value={value} selected={value === f.value}>
          {label}
        </option>
      ))}
    </select>
  )
}
