package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/urfave/cli/v2"
	"go.yaml.in/yaml/v3"

	"cohort/cli/docs"
	"cohort/cli/node"
	"cohort/coordinator/jobfile"
)

// blocks are a page's code blocks of a language.
func blocks(text, language string) (all []string) {
	for _, m := range regexp.MustCompile("(?ms)^```"+language+"\n(.*?)^```").FindAllStringSubmatch(text, -1) {
		all = append(all, m[1])
	}
	return all
}

func page(t *testing.T, name string) string {
	t.Helper()
	for _, p := range docs.Pages() {
		if p.Name == name {
			return p.Text
		}
	}
	t.Fatalf("no page %s", name)
	return ""
}

// commandsOf are the commands of this program that a page names, in its examples and in its text.
func commandsOf(text string) (all []string) {
	for _, block := range blocks(text, "") {
		for line := range strings.Lines(block) {
			line, _, _ = strings.Cut(strings.TrimPrefix(line, "$ "), " #")
			line, _, _ = strings.Cut(line, " >")
			all = append(all, strings.TrimSuffix(strings.TrimSpace(line), " &"))
		}
	}
	for _, m := range regexp.MustCompile("`(cohort [^`]+)`").FindAllStringSubmatch(text, -1) {
		all = append(all, strings.Join(strings.Fields(m[1]), " "))
	}
	return slices.DeleteFunc(all, func(line string) bool { // lists of commands are no example
		return !strings.HasPrefix(line, "cohort ") || strings.ContainsAny(line, "|…") || strings.HasPrefix(line, "cohort COMMAND")
	})
}

// Each command that the manual names is one that the program takes, with all of its flags.
func TestTheManualsCommandsAreTaken(t *testing.T) {
	t.Parallel()
	tree, quoted, seen := (&program{}).commands(), regexp.MustCompile(`'[^']*'`), 0
	for _, p := range docs.Pages() {
		for _, line := range commandsOf(p.Text) {
			seen++
			words := strings.Fields(quoted.ReplaceAllString(line, "text"))
			_, err := parseArguments(tree, words[1:])
			if onlyNamed := len(words) <= 3 && err != nil && strings.Contains(err.Error(), " needs "); err != nil && !onlyNamed {
				t.Errorf("%s: %s: %v", p.Name, line, err)
			}
		}
		for _, m := range regexp.MustCompile(`cohort docs ([a-z]+)`).FindAllStringSubmatch(p.Text, -1) {
			page(t, m[1])
		}
		for _, m := range regexp.MustCompile(`\]\(([^#)]+)\)`).FindAllStringSubmatch(p.Text, -1) {
			if _, err := os.Stat(filepath.Join("docs", m[1])); err != nil {
				t.Errorf("%s links to %s: %v", p.Name, m[1], err)
			}
		}
	}
	if seen < 40 {
		t.Errorf("only %d commands were found", seen)
	}
}

// The YAML of each page is a job file, a section of one, or sections of a coordinator's file.
func TestTheManualsFilesAreRead(t *testing.T) {
	t.Parallel()
	for _, p := range docs.Pages() {
		for _, text := range blocks(p.Text, "yaml") {
			if slices.ContainsFunc([]string{"alerts:", "backup:", "at_rest:", "login:", "retention:", "cors:", "audit:"}, func(key string) bool { return strings.HasPrefix(text, key) }) {
				if err := jobfile.ParseStrict(p.Name, []byte(text), &node.CoordinatorFile{}); err != nil {
					t.Errorf("%v\n%s", err, text)
				}
				continue
			}
			if !strings.Contains(text, "name: ") || strings.HasPrefix(text, "stages:") {
				text = "name: x\nkind: pipeline\n" + text
			}
			if !strings.Contains(text, "\ndata:") {
				text += "data: {events: e.csv}\n"
			}
			if _, err := jobfile.ParseSpec(p.Name, []byte(text)); err != nil {
				t.Errorf("%v\n%s", err, text)
			}
		}
	}
}

// The manual says of each condition of an alert what it means, what to look at and what to do.
func TestTheManualExplainsEachAlert(t *testing.T) {
	t.Parallel()
	for _, when := range jobfile.AlertConditions() {
		explained := false
		for line := range strings.Lines(page(t, "alerts")) {
			cells := strings.Split(strings.Trim(strings.TrimSpace(line), "| "), " | ")
			explained = explained || len(cells) == 4 && strings.Contains(cells[0], "`"+when+"`") && !slices.Contains(cells, "")
		}
		if !explained {
			t.Errorf("alerts.md does not say of %s what it means, what to look at and what to do", when)
		}
	}
}

func TestTheManualListsAllCommands(t *testing.T) {
	t.Parallel()
	text := page(t, "commands")
	for _, c := range (&program{}).commands() {
		all := append([]*cli.Command{c}, c.Subcommands...)
		for _, c := range all {
			if !strings.Contains(text, "`"+c.Name+"`") {
				t.Errorf("the page of commands lacks %s", c.Name)
			}
		}
	}
	codes := []int{exitFailed, exitUsage, exitGate, exitNotFound, exitConflict, exitDenied, exitUnavailable, exitJobFailed, exitWait, exitInterrupted}
	for _, code := range codes {
		if !strings.Contains(text, fmt.Sprintf("\n| %d | ", code)) {
			t.Errorf("the page of commands lacks exit code %d", code)
		}
	}
}

// collectKeys lists the paths of a job file's keys with their defaults.
func collectKeys(prefix string, v reflect.Value, into map[string]string) {
	for k := range v.NumField() {
		name, _, _ := strings.Cut(v.Type().Field(k).Tag.Get("yaml"), ",")
		path, f := prefix+name, v.Field(k)
		_, plain := reflect.TypeAssert[yaml.Marshaler](f)
		switch {
		case name == "-": // not a key
		case slices.Contains([]string{"data.events_name", "data.lookup.file_name", "split.file_name"}, path): // the client writes them
		case f.Kind() == reflect.Struct && !plain:
			collectKeys(path+".", f, into)
		case f.Kind() == reflect.Slice && f.Type().Elem().Kind() == reflect.Struct:
			collectKeys(path+"[].", reflect.New(f.Type().Elem()).Elem(), into)
		default:
			into[path] = defaultOf(f.Interface())
		}
	}
}

// defaultOf writes a default as the manual does; – is none.
func defaultOf(v any) string {
	text, err := yaml.Marshal(v)
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	for k := range lines {
		lines[k] = strings.TrimPrefix(lines[k], "- ")
	}
	switch value := strings.Join(lines, ", "); {
	case value == `""`, value == "[]", value == "{}", value == "null":
		return "–"
	case reflect.TypeOf(v).Kind() == reflect.Slice:
		return "[" + value + "]"
	default:
		return value
	}
}

// The reference has each key of a job file, with the default that the parser gives it.
// COHORT_UPDATE=1 writes the defaults into the page.
func TestTheReferenceOfJobFilesIsWhole(t *testing.T) {
	t.Parallel()
	spec := jobfile.DefaultSpec()
	spec.Tune, spec.Gates, spec.Deploy = jobfile.DefaultTune(), jobfile.DefaultGates(), jobfile.DefaultDeploy()
	want, got := map[string]string{}, map[string]string{}
	collectKeys("", reflect.ValueOf(spec), want)
	row := regexp.MustCompile("(?m)^\\| `([a-z0-9_.\\[\\]]+)` \\| ([^|]*) \\|")
	text := page(t, "jobs")
	for _, m := range row.FindAllStringSubmatch(text, -1) {
		got[m[1]] = m[2]
	}
	d := cmp.Diff(want, got)
	if d != "" && os.Getenv("COHORT_UPDATE") != "" {
		text = row.ReplaceAllStringFunc(text, func(line string) string {
			m := row.FindStringSubmatch(line)
			return fmt.Sprintf("| `%s` | %s |", m[1], want[m[1]])
		})
		if err := os.WriteFile("docs/jobs.md", []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if d != "" {
		t.Errorf("the parser's keys and defaults (-), and the page's (+):\n%s", d)
	}
}

func TestAPageFitsATerminal(t *testing.T) {
	t.Parallel()
	text := "# Title\n\nSee `x` and [y](y.md).\n\n| a | b |\n|---|---|\n| long | c |\n\n```\nls # all\n```\n"
	want := "\x1b[1mTitle\x1b[0m\n\nSee x and y.\n\na     b\nlong  c\n\n    ls # all\n"
	if d := cmp.Diff(want, formatPage(text, true)); d != "" {
		t.Error(d)
	}
}
