import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'

export interface Field {
  name: string
  label: string
  value?: string | undefined
  choices?: [value: string, label: string][]
  type?: 'date' | 'number' | 'password'
  limits?: { min?: string | number; max?: string | number }
  optional?: boolean
}

type Values = Record<string, string>

interface Props {
  label: string // of the button
  confirm?: string // of the button that does it, where that is another
  of?: string // what it is about, for screen readers: a page may have many such buttons
  title: string
  text?: string | undefined
  fields?: Field[]
  bad?: boolean // it ends or undoes something
  plan?: (values: Values) => Promise<string> // says what it would do, before a person lets it
  run: (values: Values) => Promise<unknown>
}

// Ask is a button that says what it will do, asks what it needs to know, and then does it.
export function Ask({ label, confirm, of, title, text, fields = [], bad, plan, run }: Props) {
  const dialog = useRef<HTMLDialogElement>(null)
  const [open, setOpen] = useState(false) // a long list has no dialog for each row, and fields begin with today's values
  useLayoutEffect(() => {
    if (open) dialog.current?.showModal()
  }, [open])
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
      setFault(err instanceof Error ? err.message : String(err))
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
    <select name={f.name}>
      {f.choices.map(([value, label]) => (
        <option key={value} value={value} selected={value === f.value}>
          {label}
        </option>
      ))}
    </select>
  )
}
