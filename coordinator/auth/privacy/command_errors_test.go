package privacy_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// hideInJSON applies HideErrorsInJSON to a list of texts.
func hideInJSON(t *testing.T, texts ...string) (hidden []string) {
	t.Helper()
	document, err := json.Marshal(texts)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(privacy.HideErrorsInJSON(document), &hidden); err != nil {
		t.Fatal(err)
	}
	return hidden
}

func TestHideError_CutsConsoleOutput(t *testing.T) {
	t.Parallel()
	for _, status := range []string{
		"exit code 3",
		"ended by signal 11 (segmentation fault)",
		"2 of its processes cannot be killed",
		"2 of its processes can't be killed",
		"out of memory: the command exceeded the 256 MB that exec.memory_mb allows",
		"out of memory: over the 256 MB that exec.memory_mb allows",
	} {
		intro := `stage tidy failed: exec: sh -c "cat a: >&2": ` + status
		want := intro + privacy.LogHint
		for _, text := range []string{intro + `: "grace": exit code 1: / row 2`, want} {
			if got := privacy.HideError(text); got != want {
				t.Errorf("text = %q, want %q", got, want)
			}
			wantList := []string{"exec: input a: not found", "other: exit code 1: kept", want}
			if got := hideInJSON(t, wantList[0], wantList[1], text); !slices.Equal(got, wantList) {
				t.Errorf("JSON = %q, want %q", got, wantList)
			}
		}
	}
}

func FuzzCutConsoleOutput(f *testing.F) {
	f.Add("python3 tidy.py", "KeyError: ")
	f.Add(`sh -c "echo : exit code 1: \\"`, "\"\n\\")
	f.Fuzz(func(t *testing.T, command, output string) {
		const student = "grace-0815"
		text := "exec: " + strings.ReplaceAll(command, student, "_") + ": exit code 1: " + output + student
		for _, got := range append(hideInJSON(t, text), privacy.CutConsoleOutput(text)) {
			if strings.Contains(got, student) {
				t.Errorf("error = %q, want no output", got)
			}
		}
	})
}

func TestPrivateStages_HidesEveryCommand(t *testing.T) {
	t.Parallel()
	private := privacy.FindPrivateStages([]*wire.Stage{{Name: "tidy", Kind: stagekind.Exec}})
	shown := private.Hide([]wire.LogLine{{Task: "j/tidy/0", Text: "out | grace"}})
	if got := shown[0].Text; got != privacy.HiddenConsole {
		t.Errorf("line = %q, want %q", got, privacy.HiddenConsole)
	}
}
