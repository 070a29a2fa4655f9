package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/command/docs"
	"cohort/cli/exitcode"
	"cohort/coordinator/jobfile"
	"cohort/dataplane/support/duration"
)

// A call is a parsed command line. This package parses the line itself, because urfave/cli stops reading flags at the
// first argument, and lets a subcommand's flag shadow a global flag. call.line then rebuilds the line for urfave/cli,
// with all flags directly after the command.
type call struct {
	tree  []*cli.Command
	path  []*cli.Command // from the top-level command down to the selected command
	flags []givenFlag
	args  []string
	help  bool

	overridden []string // names of the flags that had several values, of which only the last is used
}

// givenFlag is a flag that the user supplied. origin is the environment variable or file that it came from, or empty for
// the command line.
type givenFlag struct {
	name, value, origin string
	set                 bool // whether the flag has an explicit value
}

func (c *call) name() string {
	words := []string{"cohort"}
	for _, p := range c.path {
		words = append(words, p.Name)
	}
	return strings.Join(words, " ")
}

// leaf returns the deepest command found so far, or nil if there is none.
func (c *call) leaf() *cli.Command {
	if c == nil || len(c.path) == 0 {
		return nil
	}
	return c.path[len(c.path)-1]
}

// subcommands returns the commands that may come next.
func (c *call) subcommands() []*cli.Command {
	if l := c.leaf(); l != nil {
		return l.Subcommands
	}
	return c.tree
}

// line returns the command line in the order that urfave/cli expects.
func (c *call) line() []string {
	line := []string{"cohort"}
	for _, p := range c.path {
		line = append(line, p.Name)
	}
	for _, f := range c.flags {
		word := "--" + f.name
		if f.set {
			word += "=" + f.value
		}
		line = append(line, word)
	}
	return append(append(line, "--"), c.args...)
}

// parseArguments parses and validates the arguments after the program name. On error, it also returns the call as far
// as it was parsed.
func parseArguments(tree []*cli.Command, words []string) (*call, error) {
	c, err := parsePartial(tree, words)
	if err != nil {
		return c, err
	}
	return c, c.check()
}

// parsePartial parses a possibly incomplete command line, without validating it.
func parsePartial(tree []*cli.Command, words []string) (*call, error) {
	c := &call{tree: tree}
	for k := 0; k < len(words); k++ {
		w := words[k]
		switch {
		case w == "--":
			c.args = append(c.args, words[k+1:]...)
			k = len(words)
		case len(w) > 1 && w[0] == '-' && !isNumber(w):
			used, err := c.flag(w, words[k+1:])
			if err != nil {
				return c, err
			}
			k += used
		case len(c.subcommands()) == 0:
			c.args = append(c.args, w)
		case w == "help":
			c.help = true
		default:
			if err := c.step(w); err != nil {
				return c, err
			}
		}
	}
	return c, nil
}

func isNumber(w string) bool { _, err := strconv.ParseFloat(w, 64); return err == nil }

func (c *call) step(word string) error {
	var names []string
	for _, b := range c.subcommands() {
		if b.HasName(word) {
			c.path = append(c.path, b)
			return nil
		}
		names = append(names, b.Name)
	}
	hint := "known: " + strings.Join(names, ", ")
	if near := cmp.Or(findCommandByVerb(c.subcommands(), word), jobfile.Nearest(word, names)); near != "" {
		hint = fmt.Sprintf("did you mean %q?", c.name()+" "+near)
	}
	return exitcode.Usagef("unknown command %q; %s", c.name()+" "+word, hint)
}

// findCommandByVerb returns the name of the only command whose summary begins with verb, or "". For example, the summary of
// "job run" begins with "submit".
func findCommandByVerb(commands []*cli.Command, verb string) string {
	var names []string
	for _, c := range commands {
		if strings.HasPrefix(c.Usage, verb+" ") {
			names = append(names, c.Name)
		}
	}
	if len(names) != 1 {
		return ""
	}
	return names[0]
}

// flag parses the flag w. rest holds the words after w, and the flag may take the first of them as its value. It
// returns the number of words that it took.
func (c *call) flag(w string, rest []string) (used int, err error) {
	name, value, set := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(w, "-"), "-"), "=")
	switch {
	case name == "help" || name == "h":
		c.help = true
		return 0, nil
	case name == "version" && len(c.path) == 0:
		return 0, c.step("version")
	}
	if !set && c.wantsValue(name) && !c.isSwitchOfNextCommand(name, rest) {
		if len(rest) == 0 {
			return 0, exitcode.Usagef("flag --%s needs a value", name)
		}
		value = rest[0]
		set = true
		used = 1
	}
	c.flags = append(c.flags, givenFlag{name: name, value: value, set: set})
	return used, nil
}

// wantsValue reports whether the named flag takes a value. It checks all commands that the words so far could still
// lead to. A test enforces that they agree, except for --keep; see isSwitchOfNextCommand.
func (c *call) wantsValue(name string) bool {
	found := false
	visitCommands(c.scope(), func(k *cli.Command) {
		if f := flagOf(k, name); f != nil {
			_, boolean := f.(*cli.BoolFlag)
			found = found || !boolean
		}
	})
	return found
}

// isSwitchOfNextCommand reports whether the next word is a command under which the named flag is boolean, as in
// "cohort --keep node drain". In other commands, --keep takes a number or a duration, which is never a command's name.
func (c *call) isSwitchOfNextCommand(name string, rest []string) (isSwitch bool) {
	for _, next := range c.subcommands() {
		if len(rest) > 0 && next.HasName(rest[0]) {
			visitCommands([]*cli.Command{next}, func(k *cli.Command) {
				_, isBoolean := flagOf(k, name).(*cli.BoolFlag)
				isSwitch = isSwitch || isBoolean
			})
		}
	}
	return isSwitch
}

func (c *call) scope() []*cli.Command {
	if l := c.leaf(); l != nil {
		return []*cli.Command{l}
	}
	return c.tree
}

func visitCommands(tree []*cli.Command, do func(*cli.Command)) {
	for _, c := range tree {
		do(c)
		visitCommands(c.Subcommands, do)
	}
}

func flagOf(c *cli.Command, name string) cli.Flag {
	for _, f := range c.Flags {
		if slices.Contains(f.Names(), name) {
			return f
		}
	}
	return nil
}

// check validates the flags and arguments against the selected command.
func (c *call) check() error {
	if len(c.subcommands()) > 0 && !c.help {
		if len(c.path) == 0 && len(c.flags) == 0 {
			c.help = true
			return nil
		}
		var names []string
		for _, b := range c.subcommands() {
			names = append(names, b.Name)
		}
		return exitcode.Usagef("%s needs a command: %s", c.name(), strings.Join(names, ", "))
	}
	if c.help {
		return nil
	}
	for k := range c.flags {
		if err := c.checkFlag(&c.flags[k]); err != nil {
			return err
		}
	}
	if err := c.mergeRepeatedFlags(); err != nil {
		return err
	}
	return c.checkArgs()
}

func (c *call) checkFlag(g *givenFlag) error {
	f := flagOf(c.leaf(), g.name)
	if f == nil {
		var names []string
		for _, f := range c.leaf().Flags {
			names = append(names, f.Names()...)
		}
		hint := fmt.Sprintf("see \"%s --help\"", c.name())
		if near := jobfile.Nearest(g.name, names); near != "" {
			hint = fmt.Sprintf("did you mean --%s?", near)
		}
		return exitcode.Usagef("unknown flag --%s of %q; %s", g.name, c.name(), hint)
	}
	if want := wantedValue(f, g); want != "" {
		from := ""
		if g.origin != "" {
			from = " (from " + g.origin + ")"
		}
		return exitcode.Usagef("--%s %q%s: want %s", g.name, g.value, from, want)
	}
	if _, ok := f.(*cli.DurationFlag); ok {
		d, _ := duration.Parse(g.value) // wantedValue has checked it
		g.value = d.String()            // urfave/cli does not accept days
	}
	return nil
}

// wantedValue describes the kind of value that the flag expects, or returns "" if the given value is valid.
func wantedValue(f cli.Flag, g *givenFlag) string {
	var err error
	switch f.(type) {
	case *cli.BoolFlag:
		if g.set {
			_, err = strconv.ParseBool(g.value)
		}
		return errorText(err, "true or false")
	case *cli.IntFlag:
		_, err = strconv.ParseInt(g.value, 10, 32)
		return errorText(err, "a whole number")
	case *cli.UintFlag:
		_, err = strconv.ParseUint(g.value, 10, 32)
		return errorText(err, "a whole number, 0 or more")
	case *cli.Float64Flag:
		_, err = strconv.ParseFloat(g.value, 64)
		return errorText(err, "a number such as 0.02")
	case *cli.DurationFlag:
		_, err = duration.Parse(g.value)
		return errorText(err, "a duration such as 30s or 5m")
	}
	return ""
}

func errorText(err error, want string) string {
	if err == nil {
		return ""
	}
	return want
}

// checkArgs checks the number of arguments against ArgsUsage. "JOB" is required, "[JOB]" is optional, and "FILE..."
// means one or more.
func (c *call) checkArgs() error {
	want := strings.Fields(c.leaf().ArgsUsage)
	for k, w := range want {
		if k >= len(c.args) && !strings.HasPrefix(w, "[") {
			return exitcode.Usagef("%s needs %s; see \"%s --help\"", c.name(), w, c.name())
		}
	}
	search := c.name() == "cohort docs" && len(c.args) > 0 && c.args[0] == docs.SearchTopic
	if len(c.args) > len(want) && !strings.HasSuffix(c.leaf().ArgsUsage, "...") && !search {
		return exitcode.Usagef("%s: unexpected argument %q; usage: %s %s", c.name(), c.args[len(want)], c.name(), c.leaf().ArgsUsage)
	}
	return nil
}
