package systemtest

import (
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestCompletion_SuggestsNextWordsToBash(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ line, want string }{
		{"cohort jo", "job"},
		{"cohort job re", "retry report"},
		{"cohort job run --detac", "--detach"},
		{"cohort --addr http://127.0.0.1:1 job sto", "stop"},
		{"cohort docs", "docs"},
		{"cohort job run schüler.yaml --detac", "--detach"},
		{"cohort job run file.ya", ""}, // bash completes file names itself
		{"cohort nothing ", ""},
		{"cohort job list --status ", "pending running done failed stopped"},
		{"cohort job list --status d", "done"},
		{"cohort job metrics x -o ", "table json csv"},
		{"cohort job list --name ", ""},
		{"cohort alert silence --label ", ""}, // NAME=VALUE is not a list of choices
		{"cohort job list --status done --li", "--limit"},
	} {
		env := []string{"COMP_LINE=" + c.line + " more", "COMP_POINT=" + strconv.Itoa(utf8.RuneCountInString(c.line))}
		o := cohort(t, "", env, "completion", "cohort", "x", "--y")
		if got := strings.Join(strings.Fields(o.out), " "); got != c.want || o.code != 0 {
			t.Errorf("after %q: %q, exit code %d, want %q", c.line, got, o.code, c.want)
		}
	}
	for shell, part := range map[string]string{
		"": "complete -o default -C 'cohort completion' cohort", "bash": "complete ", "zsh": "bashcompinit", "fish": "complete --command cohort",
	} {
		if o := cohort(t, "", nil, strings.Fields("completion "+shell)...); !strings.Contains(o.out, part) || o.code != 0 {
			t.Errorf("for %q: %+v", shell, o)
		}
	}
	cohort(t, "", nil, "completion", "tcsh").expect(t, 2, "known: bash, zsh, fish")
}
