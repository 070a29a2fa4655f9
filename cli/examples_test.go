package cli

import (
	"regexp"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"
)

func TestHelp_ShowsAnExampleOfEveryCommand(t *testing.T) {
	t.Parallel()
	var check func(parent string, commands []*cli.Command)
	check = func(parent string, commands []*cli.Command) {
		for _, c := range commands {
			name := parent + " " + c.Name
			var out, errOut strings.Builder
			code := Main(t.Context(), strings.Fields(name+" --help"), strings.NewReader(""), &out, &errOut, nil)
			if _, examples, _ := strings.Cut(out.String(), "\nExamples:\n"); code != 0 || !strings.HasPrefix(examples, "  "+name) {
				t.Errorf("%s --help: exit code %d, want 0 and an example from examples.txt:\n%s%s", name, code, &out, &errOut)
			}
			check(name, c.Subcommands)
		}
	}
	check("cohort", (&program{}).commands())
}

func TestExamples_Parse(t *testing.T) {
	t.Parallel()
	tree, quoted := (&program{}).commands(), regexp.MustCompile(`"[^"]*"`)
	for line := range strings.Lines(exampleLines) {
		command, _, _ := strings.Cut(line, " >")
		words := strings.Fields(quoted.ReplaceAllString(command, "text"))
		if len(words) < 2 || words[0] != "cohort" {
			t.Errorf("%q is not a cohort command", line)
			continue
		}
		if c, err := parseArguments(tree, words[1:]); err != nil || c.help {
			t.Errorf("%q: error %v, help %v; want a complete command", line, err, c.help)
		}
	}
}
