package docs_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"cohort/cli/node"
	"cohort/coordinator/jobfile"
)

const configurationIntroduction = `# Coordinator and worker configuration

This page lists every key of the YAML files that ´cohort coordinator --config FILE´ and ´cohort worker --config FILE´ read.
´cohort job init coordinator´ and ´cohort job init worker´ print templates. A *secret reference* has the form ´env:NAME´,
´file:PATH´ or ´vault:PATH#FIELD´. Every [duration](commands.md#durations) accepts days, such as ´7d´.

SIGHUP reloads the ´log´ key. On a coordinator, it also reloads ´alerts´ and ´backup´. Any other
change requires a restart.
`

const coordinatorExample = `id: c1
data_dir: /var/lib/cohort/coordinator
backup: {to: /mnt/backup/cohort, every: 24h, keep: 30d, key: "file:/run/secrets/backup"}
at_rest: {key: "file:/run/secrets/disk"}
`

const workerExample = `id: w1
data_dir: /var/lib/cohort/worker
coordinators: [127.0.0.1:7070]
metrics: 127.0.0.1:7080
`

func writeConfiguration(t *testing.T, b *strings.Builder) {
	w := newKeyWriter(t, b)
	b.WriteString(backquoted(configurationIntroduction))

	parsed(t, node.ReadCoordinatorFile, coordinatorExample)
	coordinator := parsed(t, node.ReadCoordinatorFile, "{id: x, data_dir: x}")
	coordinator.ID, coordinator.DataDir = "", ""
	fmt.Fprintf(b, "\n## Coordinator configuration file\n\n```yml\n%s```\n", coordinatorExample)
	w.writeFile(reflect.ValueOf(coordinator), "###", [][2]string{
		{"tls", "TLS"},
		{"login", "Single sign-on"},
		{"cors", "CORS"},
		{"at_rest", "Encryption at rest"},
		{"backup", "Scheduled backups"},
		{"retention", "Retention of jobs"},
		{"erasure", "Erasure of students"},
		{"audit", "Audit log"},
		{"alerts", "Alert rules and receivers"},
	})

	parsed(t, node.ReadWorkerFile, workerExample)
	worker := parsed(t, node.ReadWorkerFile, "{id: x, data_dir: x, coordinators: [x]}")
	worker.ID, worker.DataDir, worker.Coordinators = "", "", nil
	fmt.Fprintf(b, "\n## Worker configuration file\n\n```yml\n%s```\n", workerExample)
	w.writeFile(reflect.ValueOf(worker), "", nil)
}

// parsed writes text to a configuration file and parses it with read, which fills in the defaults.
func parsed[File any](t *testing.T, read func(path, id string) (File, error), text string) File {
	t.Helper()
	path := filepath.Join(t.TempDir(), "node.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := read(path, "")
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// backquoted replaces ´ with the backquote, which a raw string cannot contain.
func backquoted(text string) string { return strings.ReplaceAll(text, "´", "`") }

// A keyWriter writes the manual's tables of YAML keys, one row per struct field. A key's description is the first
// paragraph of its field's doc comment. Its default is the field's value, unless that paragraph ends in "Default: X."
type keyWriter struct {
	t        *testing.T
	b        *strings.Builder
	comments map[string]map[string]string // results of commentsOf, by import path
}

func newKeyWriter(t *testing.T, b *strings.Builder) keyWriter {
	return keyWriter{t, b, map[string]map[string]string{}}
}

func (w keyWriter) comment(of reflect.Type, suffix string) []string {
	if w.comments[of.PkgPath()] == nil {
		w.comments[of.PkgPath()] = commentsOf(w.t, of.PkgPath())
	}
	return paragraphsOf(w.comments[of.PkgPath()][of.Name()+suffix])
}

// writeFile writes the key tables for a file. Each element of sections pairs a top-level key with a heading. Each of
// these keys gets its own table, which is introduced by the doc comment of the key's type.
func (w keyWriter) writeFile(file reflect.Value, level string, sections [][2]string) {
	rows := w.rowsOf("", file)
	writeKeys(w.b, topLevelRows(rows, sections))
	for _, s := range sections {
		w.writeHeading(file, level, s[0], s[1])
		writeKeys(w.b, sectionRows(rows, s[0]))
	}
}

// writeHeading writes the heading and the introduction of the section with the given top-level key.
func (w keyWriter) writeHeading(file reflect.Value, level, key, heading string) {
	for k := range file.NumField() {
		if keyOf(file.Type().Field(k)) == key {
			_, section := nested(key, file.Field(k))
			text := strings.Join(w.comment(section.Type(), ""), "\n\n")
			fmt.Fprintf(w.b, "\n%s %s (`%s`)\n\nThe `%[3]s` section %s\n", level, heading, key, text)
		}
	}
}

// A keyRow describes one key. Its default (preset) and its description (text) are Markdown.
type keyRow struct{ path, kind, preset, text string }

// within reports whether the row describes the key at path, or a key that is nested under it.
func (r keyRow) within(path string) bool {
	return r.path == path || strings.HasPrefix(r.path, path+".") || strings.HasPrefix(r.path, path+"[]")
}

func selectRows(rows []keyRow, keep func(keyRow) bool) []keyRow {
	return slices.DeleteFunc(slices.Clone(rows), func(r keyRow) bool { return !keep(r) })
}

func sectionRows(rows []keyRow, key string) []keyRow {
	return selectRows(rows, func(r keyRow) bool { return r.within(key) && r.path != key })
}

func topLevelRows(rows []keyRow, sections [][2]string) []keyRow {
	return selectRows(rows, func(r keyRow) bool {
		return !slices.ContainsFunc(sections, func(s [2]string) bool { return r.within(s[0]) })
	})
}

func writeKeys(b *strings.Builder, rows []keyRow) {
	writeHeader(b, "Key", "Type", "Default", "Description")
	for _, r := range rows {
		writeRow(b, codeList(r.path), r.kind, r.preset, r.text)
	}
}

// rowsOf returns the rows of a struct's keys, including nested keys.
func (w keyWriter) rowsOf(prefix string, section reflect.Value) (rows []keyRow) {
	if section.Kind() == reflect.Pointer { // an optional section has no defaults
		section = reflect.Zero(section.Type().Elem())
	}
	for k := range section.NumField() {
		rows = append(rows, w.rowsOfField(prefix, section, k)...)
	}
	return rows
}

// undocumentedKeys are the keys that users do not write.
var undocumentedKeys = []string{
	"data.events_name", "data.lookup.file_name", "split.file_name", // the client adds these names for error messages
	"stages[].run", "stages[].tasks", "stages[].settings", // only the stage kinds for testing a cluster use these keys
}

func (w keyWriter) rowsOfField(prefix string, parent reflect.Value, index int) (rows []keyRow) {
	field, value := parent.Type().Field(index), parent.Field(index)
	path := prefix + keyOf(field)
	if keyOf(field) == "-" || slices.Contains(undocumentedKeys, path) {
		return nil
	}
	text := w.comment(parent.Type(), "."+field.Name)[0]
	text, preset, _ := strings.Cut(capitalize(strings.TrimPrefix(strings.TrimPrefix(text, "is "), "are ")), " Default: ")
	prefix, section := nested(path, value)
	if text != "" {
		preset = cmp.Or(strings.TrimSuffix(preset, "."), w.defaultOf(value))
		rows = append(rows, keyRow{path, typeName(field.Type), preset, text})
	} else if !section.IsValid() {
		w.t.Errorf("%s.%s needs a doc comment, which describes the key %s", parent.Type(), field.Name, path)
	}
	if section.IsValid() {
		rows = append(rows, w.rowsOf(prefix, section)...)
	}
	return rows
}

func keyOf(field reflect.StructField) string {
	key, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
	return key
}

// nested returns the struct that holds the keys nested under path, and the prefix of those keys. It returns the zero
// reflect.Value if path has no nested keys.
func nested(path string, v reflect.Value) (string, reflect.Value) {
	switch of := v.Type(); {
	case typeName(of) == "section":
		return path + ".", v
	case typeName(of) == "list of sections":
		return path + "[].", reflect.Zero(of.Elem())
	case of.Kind() == reflect.Map && typeName(of.Elem()) == "section":
		return path + ".*.", reflect.Zero(of.Elem())
	default:
		return "", reflect.Value{}
	}
}

func typeName(of reflect.Type) string {
	switch kind := of.Kind(); {
	case of == reflect.TypeFor[jobfile.Workers]():
		return "integer or range"
	case kind == reflect.Pointer:
		return typeName(of.Elem())
	case kind == reflect.Slice:
		return "list of " + typeName(of.Elem()) + "s"
	case kind >= reflect.Int && kind <= reflect.Uint64:
		return "integer"
	default:
		names := map[reflect.Kind]string{reflect.Struct: "section", reflect.Float64: "number", reflect.Bool: "boolean", reflect.Interface: "value"}
		return cmp.Or(names[kind], kind.String())
	}
}

func (w keyWriter) defaultOf(v reflect.Value) string {
	var n yaml.Node
	if err := n.Encode(v.Interface()); err != nil {
		w.t.Fatal(err)
	}
	var items []string
	for _, item := range n.Content {
		items = append(items, item.Value)
	}
	switch {
	case n.Kind == yaml.SequenceNode && len(items) > 0:
		return "`[" + strings.Join(items, ", ") + "]`"
	case n.Value == "null":
		return ""
	default:
		return codeList(n.Value)
	}
}
