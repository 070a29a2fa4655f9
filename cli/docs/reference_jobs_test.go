package docs_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
)

const jobsIntroduction = `# Job file reference

A job file is written in YAML. Most jobs need only the common keys below.
The full descriptions follow by section, and the [expert keys](#expert-keys) come last.

## Common keys
`

const jobsSyntax = `
These defaults apply to both models. The sections [´model´](#model-architecture-model) and
[´train´](#training-hyperparameters-train) show the defaults of ´rekt´ and ´dkt´ side by side.

## Syntax and warnings

A dot in a key stands for nesting: ´model.kind´ is written as ´model: {kind: rekt}´. ´cohort job init´ prints a template, and
´cohort job validate FILE´ reports every error with its line number. The flag ´--set train.epochs=2´ overrides one key.
´--set 'stages.fit.exec.env=[LR=0.1]'´ replaces that whole list in the stage ´fit´.
The value ´null´ removes a key or section.
´--set deploy=null´ leaves ´register.promote´ on, so the version can still enter production.
Every [duration](commands.md#durations) accepts days, such as ´7d´.

´´´yaml
name: assist2009
kind: pipeline
data:
  events: assist2009_events.csv.gz
  columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: order_id}
split: {file: assist2009_split.csv.gz, column: akt_test_fold, test: 1, valid: 2}
model: {kind: rekt}
train: {workers: 2}
register: {model: assist2009}
´´´

Some keys take effect only together with another setting. If that setting is missing, cohort
ignores the key and prints a warning that names the setting. The job still runs. ´job validate´,
´job plan´, ´job run´ and ´apply´ print these warnings. ´job status´, the web UI and the Python
client also show the warnings, except for keys that are set to their default value.

## Top-level keys
`

// jobSections pairs each section's key with its heading. Other pages link to the headings.
var jobSections = [][2]string{
	{"data", "Input data and columns"},
	{"mask", "Masking student IDs"},
	{"split", "Train, validation and test split"},
	{"model", "Model architecture"},
	{"train", "Training hyperparameters"},
	{"mastered", "Mastery threshold"},
	{"source", "Kafka, PostgreSQL and object storage sources"},
	{"validate", "Data validation and drift"},
	{"features", "Features"},
	{"tune", "Hyperparameter search"},
	{"cross_validate", "Cross-validation"},
	{"gates", "Evaluation gates"},
	{"register", "Model registry"},
	{"deploy", "Deployment, canaries and rollback"},
	{"schedule", "Cron schedule"},
	{"score", "Batch scoring"},
	{"stages", "Custom stages"},
}

// commonKeys are the keys that the templates and tutorials rely on. Their summaries must fit a narrow terminal.
var commonKeys = []struct{ path, summary string }{
	{"name", "The name of the job."},
	{"kind", "Set `pipeline` to run all steps."},
	{"course", "Keeps a course's recorded answers separate."},
	{"data.events", "The file or directory of the event log."},
	{"data.columns.student", "The column of the student ID."},
	{"data.columns.item", "The column of the item ID, or `\"\"` for none."},
	{"data.columns.skill", "The column of the skill."},
	{"data.columns.correct", "The column of the answer's correctness."},
	{"data.columns.time", "The column that orders the answers in time."},
	{"data.columns.id", "The column that identifies an answer."},
	{"source.kind", "`postgres`, `kafka`, `lake` or `attempts`."},
	{"source.postgres.url", "A reference to the URL, such as `env:DB_URL`."},
	{"source.postgres.table", "The table to read."},
	{"mask.key", "A reference to the secret that masks IDs."},
	{"split.train_window", "The period to train on, such as `365d`."},
	{"model.kind", "Set `rekt`, the recommended model."},
	{"train.workers", "The maximum number of workers."},
	{"gates.auc", "The minimum test AUC for promotion."},
	{"gates.accept_newer", "Accepts a retrained model that is not worse."},
	{"register.model", "The name of the model in the registry."},
	{"register.promote", "Promotes a version that passes the gates."},
	{"register.keep", "The number of versions to keep. 0 keeps all."},
	{"deploy.replicas", "The replica count, if the job has `deploy`."},
	{"schedule.cron", "When the job runs, such as `\"0 3 * * *\"`."},
	{"schedule.zone", "The time zone of the schedule."},
}

// expertKeys are listed at the end of the page, with their nested keys, instead of in their sections.
var expertKeys = []string{
	"data.columns.first_try", "data.columns.options", "data.window", "data.shards",
	"model.cell", "model.engine", "model.embed", "model.layers", "model.inputs", "model.forgetting",
	"train.optimizer", "train.weight_decay", "train.lazy", "train.min_lr", "train.cycle", "train.cycle_mult",
	"train.min_delta", "train.kernels", "train.first_answers",
	"source.kafka.tls.server_name", "source.kafka.columns", "source.postgres.batch",
	"tune.startup", "tune.lag", "tune.seed", "tune.reduction",
	"deploy.cache_mb",
}

func (r keyRow) isExpert() bool { return slices.ContainsFunc(expertKeys, r.within) }

func (r keyRow) dependsOnModel() bool { return r.within("model") || r.within("train") }

// A jobsWriter writes the job file reference.
type jobsWriter struct {
	keyWriter
	rekt, dkt []keyRow // every key, with that model's defaults
}

func newJobsWriter(t *testing.T, b *strings.Builder) jobsWriter {
	w := jobsWriter{keyWriter: newKeyWriter(t, b)}
	w.rekt = w.rowsOfModel(jobfile.ReKT)
	w.dkt = w.rowsOfModel(jobfile.DKT)
	return w
}

func writeJobs(t *testing.T, b *strings.Builder) {
	w := newJobsWriter(t, b)
	b.WriteString(jobsIntroduction)
	w.writeCommonKeys()
	b.WriteString(backquoted(jobsSyntax))
	w.writeTable(topLevelRows(w.dkt, jobSections))
	for _, s := range jobSections {
		w.writeHeading(reflect.ValueOf(jobfile.Spec{}), "##", s[0], s[1])
		w.writeSection(s[0])
	}
	w.writeExpertKeys()
}

func (w jobsWriter) rowsOfModel(kind string) []keyRow {
	spec := jobfile.DefaultSpecOf(kind).WithCurrentRules()
	spec.Tune = jobfile.DefaultTune()
	spec.Gates = jobfile.DefaultGates()
	spec.Deploy = jobfile.DefaultDeploy()
	rows := w.rowsOf("", reflect.ValueOf(spec))
	for k, r := range rows {
		rows[k].preset = modelDefault(r, kind, spec)
	}
	return rows
}

// modelDefault returns a key's default for one model. It uses words where the value in spec is only a placeholder.
func modelDefault(r keyRow, kind string, spec jobfile.Spec) string {
	only := onlyModelOf(r)
	switch {
	case only != "" && only != kind:
		return "not applicable"
	case r.path == "model.kind" && kind != jobfile.DKT:
		return "must be set"
	case r.path == "train.batch" && spec.Train.Batch == 0, r.path == "train.lr" && spec.Train.LR == 0:
		return "by dataset size"
	case r.path == "train.patience" && spec.Train.Patience == jobfile.PatienceBySize:
		return "by dataset size"
	case r.path == "train.epochs" && spec.Train.ChoosesLength():
		return fmt.Sprintf("%d to %d", spec.Train.Epochs, spec.Train.MaxEpochs())
	default:
		return r.preset
	}
}

// onlyModelOf returns the only kind of model that supports a key, or "" if both kinds do.
func onlyModelOf(r keyRow) string {
	rules := jobfile.DefaultSpecOf(jobfile.ReKT).WithCurrentRules().NamedRules()
	shared := jobfile.DefaultSpecOf(jobfile.DKT).WithCurrentRules().NamedRules()
	switch {
	case slices.Contains(rules, r.path) && !slices.Contains(shared, r.path):
		return jobfile.ReKT
	case strings.Contains(r.text, "(`dkt` only)"):
		return jobfile.DKT
	case strings.Contains(r.text, "(`script` only)"):
		return jobfile.Script
	default:
		return ""
	}
}

// findRow returns the row of a key. For a shorthand such as data.columns.correct, it returns the first nested key's row.
func findRow(t *testing.T, rows []keyRow, path string) keyRow {
	t.Helper()
	k := slices.IndexFunc(rows, func(r keyRow) bool { return r.within(path) })
	if k < 0 {
		t.Fatalf("a job file has no key %s", path)
	}
	return rows[k]
}

func (w jobsWriter) writeCommonKeys() {
	writeHeader(w.b, "Key", "Default", "Description")
	for _, key := range commonKeys {
		row := findRow(w.t, w.dkt, key.path)
		link := fmt.Sprintf("[`%s`](#%s)", key.path, sectionAnchor(row))
		writeRow(w.b, link, row.preset, key.summary)
	}
}

func sectionAnchor(r keyRow) string {
	for _, s := range jobSections {
		if r.within(s[0]) {
			heading := strings.ToLower(s[1] + " " + s[0])
			return strings.NewReplacer(" ", "-", ",", "").Replace(heading)
		}
	}
	return "top-level-keys"
}

func (w jobsWriter) writeSection(key string) {
	rows := sectionRows(w.dkt, key)
	w.writeTable(selectRows(rows, func(r keyRow) bool { return !r.isExpert() }))
	if slices.ContainsFunc(rows, keyRow.isExpert) {
		fmt.Fprintf(w.b, "\nThis section also has [expert keys](#%s-for-experts).\n", key)
	}
}

// writeExpertKeys names each section in a heading, because the search ranks headings above text.
func (w jobsWriter) writeExpertKeys() {
	w.b.WriteString("\n## Expert keys\n\nFew jobs need the remaining keys.\n")
	for _, s := range jobSections {
		rows := selectRows(sectionRows(w.dkt, s[0]), keyRow.isExpert)
		if len(rows) > 0 {
			fmt.Fprintf(w.b, "\n### `%s` for experts\n", s[0])
			w.writeTable(rows)
		}
	}
}

// writeTable writes rows of w.dkt. It adds the defaults of rekt if they can differ.
func (w jobsWriter) writeTable(rows []keyRow) {
	if !slices.ContainsFunc(rows, keyRow.dependsOnModel) {
		writeKeys(w.b, rows)
		return
	}
	writeHeader(w.b, "Key", "Type", "Default for `rekt`", "Default for `dkt`", "Description")
	for _, r := range rows {
		rekt := findRow(w.t, w.rekt, r.path)
		writeRow(w.b, codeList(r.path), r.kind, rekt.preset, r.preset, r.text)
	}
}
