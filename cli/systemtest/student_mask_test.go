package systemtest

import (
	"strings"
	"testing"

	"cohort/dataplane/mask"
)

// This test covers only the input methods. The Python client's tests check that the masked IDs match those of a real
// import.
func TestStudentMask_ReadsArgumentsStdinAndFiles(t *testing.T) {
	t.Parallel()
	env, m := []string{"MASK_KEY=secret"}, mask.New([]byte("secret"))
	ada, twelve := m.Mask("ada"), m.Mask("12")
	roster := write(t, "roster.csv", "name;pupil\nAda;ada\nBob;12.0\nAda;ada\nCy;-x\n")
	for name, c := range map[string]struct {
		stdin, want string
		args        []string
	}{
		"arguments": {"", ada + "\n" + twelve + "\n" + m.Mask("100000") + "\n", []string{" ada", "12.0", "1e+05"}},
		"stdin":     {"\ufeffada\r\n\n12\nada", ada + "\n\n" + twelve + "\n" + ada + "\n", nil},
		"file": {
			"", "student,masked\nada," + ada + "\n12.0," + twelve + "\n'-x," + m.Mask("-x") + "\n",
			[]string{"--file", roster, "--column", "pupil"},
		},
		"detected": {"", ada + "\n", []string{"--file", write(t, "ids.csv", "user_id\nada\n"), "-o", "text"}},
	} {
		got := cohort(t, c.stdin, env, append([]string{"student", "mask", "--key", "env:MASK_KEY"}, c.args...)...)
		if got.code != 0 || got.out != c.want {
			t.Errorf("%s: got %+v, want %q", name, got, c.want)
		}
	}
	if got, want := cohort(t, "", nil, "student", "mask", "ada").out, mask.New([]byte(mask.DefaultKey)).Mask("ada")+"\n"; got != want {
		t.Errorf("default key: got %q, want %q", got, want)
	}
}

func TestStudentMask_RejectsBadInput(t *testing.T) {
	t.Parallel()
	roster := write(t, "roster.csv", "name,pupil\nAda,ada\nBob,1.23E+15\n")
	for want, args := range map[string][]string{
		"argument 2":        {"ada", "1.23E+15"},
		"row 3":             {"--file", roster, "--column", "pupil"},
		"name, pupil":       {"--file", roster, "--column", "uid"},
		"pass --column":     {"--file", roster},
		"but not both":      {"--file", roster, "ada"},
		"requires --file":   {"--column", "pupil"},
		"has no MASK_KEY":   {"--key", "env:MASK_KEY", "ada"},
		"--key is empty":    {"--key", "", "ada"},
		"not a literal val": {"--key", "hunter2", "ada"},
	} {
		got := cohort(t, "", nil, append([]string{"student", "mask"}, args...)...)
		if got.code == 0 || got.out != "" || !strings.Contains(got.err, want) {
			t.Errorf("%q: got %+v, want an error with %q", args, got, want)
		}
	}
}
