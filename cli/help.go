package cli

import (
	"cmp"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/textfit"
)

const about = `cohort trains, evaluates and serves knowledge-tracing models.

To see a complete example, from training to predictions:
  cohort demo

To train and register a model, start "cohort dev", and then run in another terminal:
  cohort data simulate events.csv
  cohort job init > train.yaml
  cohort job run train.yaml
  cohort model export first

train.yaml is a short pipeline. Uncomment one line each to cross-validate, tune, promote and
deploy. For your own log, use "cohort job init --from FILE".
`

const footnote = `
Run "cohort COMMAND --help" for a command's flags and examples, or "cohort docs" for the manual.

Flags can come before or after arguments. If you omit a flag, its value is read from the
environment variable COHORT_<FLAG>, then from ./cohort.yaml, and then from
$XDG_CONFIG_HOME/cohort/config.yaml.

Exit codes: 0 success, 1 error, 2 invalid usage, 3 rejected by a gate, 4 not found, 5 conflict
(a concurrent change, or a directory or port in use), 6 permission denied, 7 cluster unavailable,
8 job failed, 124 wait timed out, 130 interrupted. "cohort job plan" exits with 0 if nothing would
run, 1 if a stage would run, and 255 on an error.
`

// help prints the help text of the call's command. The user requested it, so it goes to stdout.
func (p *program) help(c *call) error {
	leaf := c.leaf()
	width := textfit.TerminalWidth(p.Out.W)
	sections := commandSections(c.subcommands())
	switch {
	case leaf == nil:
		p.Printf("%s\n", textfit.WrapText(about, width))
	case len(leaf.Subcommands) > 0:
		p.Printf("%s\n\n", textfit.WrapText(c.name()+": "+leaf.Usage, width))
	default:
		p.Printf("%s\n\nUsage: %s\n", textfit.WrapText(c.name()+": "+leaf.Usage, width), strings.TrimSpace(c.name()+" [flags] "+leaf.ArgsUsage))
		if leaf.Description != "" {
			p.Printf("\n%s\n", textfit.WrapText(strings.TrimSpace(leaf.Description), width))
		}
		sections = []helpSection{flagSection(leaf.Flags)}
	}
	for k, s := range sections {
		if k > 0 {
			p.Printf("\n")
		}
		p.Printf("%s\n", s.title)
		if err := p.PrintAligned(textfit.WrapLastColumn(s.rows, width)); err != nil {
			return err
		}
	}
	if leaf == nil {
		p.Printf("%s", textfit.WrapText(footnote, width))
	} else {
		p.Printf("\nExamples:\n  %s\n", strings.Join(examplesOf(c.name()), "\n  "))
	}
	return nil
}

// helpSection is a table of commands or flags in a help text.
type helpSection struct {
	title string
	rows  [][]string
}

// commandSections returns a section for each group of consecutive commands with the same category.
func commandSections(commands []*cli.Command) (sections []helpSection) {
	for k, c := range commands {
		if k == 0 || c.Category != commands[k-1].Category {
			sections = append(sections, helpSection{title: cmp.Or(c.Category, "Commands") + ":"})
		}
		last := &sections[len(sections)-1]
		last.rows = append(last.rows, []string{"  " + strings.TrimSpace(c.Name+" "+c.ArgsUsage), c.Usage})
	}
	return sections
}

func flagSection(flags []cli.Flag) helpSection {
	s := helpSection{title: "\nFlags:"}
	for _, f := range flags {
		s.rows = append(s.rows, []string{"  " + flagHead(f), flagUsage(f)})
	}
	return s
}

// flagHead formats a flag's names and value as "-o, --output FORMAT".
func flagHead(f cli.Flag) string {
	names := f.Names()
	head := "--" + names[0]
	for _, n := range names[1:] {
		head = "-" + n + ", " + head
	}
	if d, ok := f.(cli.DocGenerationFlag); ok && d.TakesValue() {
		head += " " + valueName(d.GetUsage())
	}
	return head
}

// valueName returns the backquoted word in a flag's usage, or "VALUE" if there is none.
func valueName(usage string) string {
	if _, rest, ok := strings.Cut(usage, "`"); ok {
		word, _, _ := strings.Cut(rest, "`")
		return word
	}
	return "VALUE"
}

func flagUsage(f cli.Flag) string {
	d, ok := f.(cli.DocGenerationFlag)
	if !ok {
		return ""
	}
	usage := strings.ReplaceAll(d.GetUsage(), "`", "")
	value := strings.Trim(d.GetValue(), `"`)
	if d.TakesValue() && value != "" && value != "0" && value != "0s" && value != "[]" {
		usage += " (default " + value + ")"
	}
	return usage
}
