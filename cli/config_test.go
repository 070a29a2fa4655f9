package cli

import (
	"strings"
	"testing"

	"cohort/cli/session"
)

func TestVariables_OmitCommandLineOnlyFlags(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		command, flag, want string
	}{
		{command: "student forget", flag: "file"},
		{command: "student forget", flag: "column"},
		{command: "student certificate", flag: "file"},
		{command: "bench train", flag: "set"},
		{command: "student forget", flag: "addr", want: "value"},
		{command: "student mask", flag: "file", want: "value"},
		{command: "bench serve", flag: "time", want: "value"},
		{command: "bench cluster", flag: "set", want: "value"},
	} {
		p := &program{&session.Session{Env: map[string]string{session.VariableOf(test.flag): "value"}}}
		c, err := parsePartial(p.commands(), strings.Fields(test.command))
		if err != nil {
			t.Fatal(err)
		}
		if got := p.variables(c)[test.flag]; got != test.want {
			t.Errorf("--%s of %s = %q, want %q", test.flag, test.command, got, test.want)
		}
	}
}
