package jobtext_test

import (
	"errors"
	"strings"
	"testing"

	"cohort/cli/jobtext"
	"cohort/coordinator/jobfile"
)

const hint = "not a job file"

func expectHint(t *testing.T, err error) {
	t.Helper()
	invalid, ok := errors.AsType[*jobfile.SpecError](err)
	if !ok {
		t.Fatalf("error = %v, want a *jobfile.SpecError", err)
	}
	if len(invalid.Faults) != 1 {
		t.Errorf("got %d faults, want 1", len(invalid.Faults))
	}
	if !strings.Contains(err.Error(), hint) {
		t.Errorf("error = %q, want it to contain %q", err, hint)
	}
}

func TestRead_RejectsOnlyAnOversizedInput(t *testing.T) {
	t.Parallel()
	largest := strings.Repeat("#", jobfile.MaxSpecBytes)
	text, err := jobtext.Read("job.yaml", strings.NewReader(largest))
	if err != nil {
		t.Fatal(err)
	}
	if len(text) != len(largest) {
		t.Errorf("got %d bytes, want %d", len(text), len(largest))
	}
	_, err = jobtext.Read("log.csv", strings.NewReader(largest+"#"))
	expectHint(t, err)
}

func TestReadFile_RejectsDirectory(t *testing.T) {
	t.Parallel()
	_, err := jobtext.ReadFile(t.TempDir())
	expectHint(t, err)
}

func TestExplainError_RecognisesLogs(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{
		"CSV":                  "name,kind,data\nann,quiz,1\n",
		"CSV with source code": "user,code\nann,\"if x:\n  y\nelse:\n  z\"\n",
		"JSON lines":           `{"name": "ann", "ok": 1}` + "\n" + `{"name": "bo", "ok": 0}` + "\n",
		"JSON list":            `[{"name": "ann", "ok": 1}]`,
		"JSON object":          `{"data": [{"user": "ann"}], "page": 1}`,
		"binary":               "PAR1\x00\x15\nname: \x00PAR1",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, err := jobfile.ParseSpec("log", []byte(text))
			expectHint(t, jobtext.ExplainError([]byte(text), err))
		})
	}
}

func TestExplainError_KeepsErrorsOfJobFiles(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		text string
		set  []string
	}{
		"valid":          {text: "name: a\ndata: {events: a.csv}\n"},
		"blank":          {text: "\n"},
		"syntax error":   {text: "name a\nkind: [\n"},
		"no name":        {text: "# weekly\ndata: {events: a.csv}\n"},
		"JSON":           {text: `{"name": "a", "trian": {}}`},
		"UTF-16":         {text: "\xff\xfen\x00a\x00m\x00e\x00:\x00 \x00a\x00"},
		"only overrides": {text: "{}", set: []string{"name=a", "data.events=a.csv", "train.epochs=two"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, want := jobfile.ParseSpec("job.yaml", []byte(c.text), c.set...)
			got := jobtext.ExplainError([]byte(c.text), want)
			if !errors.Is(got, want) {
				t.Errorf("error = %v, want %v", got, want)
			}
		})
	}
}
