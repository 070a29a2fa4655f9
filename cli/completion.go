package cli

import (
	"cmp"
	"embed"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
)

// completionScripts holds the shell scripts that call this program to get completions.
//
//go:embed completion.bash completion.zsh completion.fish
var completionScripts embed.FS

func (p *program) completionCommand() *cli.Command {
	c := p.Command("completion", "[SHELL]", "print a shell completion script for bash, zsh or fish", nil, func(c *cli.Context) error {
		shell := cmp.Or(c.Args().First(), "bash")
		script, err := completionScripts.ReadFile("completion." + shell)
		if err != nil {
			return exitcode.Usagef("completion for %q is unknown; known: bash, zsh, fish", shell)
		}
		p.Printf("%s", script)
		return nil
	})
	c.Description = "SHELL is bash (the default), zsh or fish."
	return c
}

// completing reports whether a shell is requesting completions. The shell passes the command line in COMP_LINE.
func (p *program) completing(args []string) bool {
	return len(args) > 1 && args[1] == "completion" && p.Env["COMP_LINE"] != ""
}

// complete prints the completions for the part of the command line before the cursor.
func (p *program) complete() {
	line := p.Env["COMP_LINE"]
	// COMP_POINT counts characters, not bytes.
	if at, err := strconv.Atoi(p.Env["COMP_POINT"]); err == nil && at >= 0 && at < utf8.RuneCountInString(line) {
		line = string([]rune(line)[:at])
	}
	words := strings.Fields(line)
	begun := ""
	if len(words) > 1 && !strings.HasSuffix(line, " ") {
		begun = words[len(words)-1]
		words = words[:len(words)-1]
	}
	for _, word := range p.completionCandidates(words[min(1, len(words)):], begun) {
		if strings.HasPrefix(word, begun) {
			p.Printf("%s\n", word)
		}
	}
}

// completionCandidates returns completion candidates. words are the complete words so far, and begun is the partial
// word at the cursor. After a flag that takes a value, the candidates are that flag's values. Otherwise they are flag
// names if begun starts with a dash, and subcommands if it does not. If there are none, the shell completes a file
// name.
func (p *program) completionCandidates(words []string, begun string) (may []string) {
	if last := len(words) - 1; last >= 0 && strings.HasPrefix(words[last], "-") {
		call, err := parsePartial(p.commands(), words[:last])
		if err == nil && call.leaf() != nil && call.wantsValue(strings.TrimLeft(words[last], "-")) {
			return choicesOf(flagOf(call.leaf(), strings.TrimLeft(words[last], "-")))
		}
	}
	call, err := parsePartial(p.commands(), words)
	switch {
	case err != nil:
	case strings.HasPrefix(begun, "-") && call.leaf() != nil:
		for _, f := range call.leaf().Flags {
			may = append(may, "--"+f.Names()[0])
		}
	default:
		for _, c := range call.subcommands() {
			may = append(may, c.Name)
		}
	}
	return may
}

// choices matches the values that a flag's usage lists, such as "table, json or csv".
var choices = regexp.MustCompile(`: ([a-z0-9-]+(?:(?:, | or )[a-z0-9-]+)+)(?:;|$)`)

// choicesOf returns the values that a flag can have, if its usage lists them.
func choicesOf(f cli.Flag) []string {
	d, ok := f.(cli.DocGenerationFlag)
	if !ok || strings.Contains(valueName(d.GetUsage()), "=") {
		return nil
	}
	found := choices.FindStringSubmatch(d.GetUsage())
	if found == nil {
		return nil
	}
	return strings.Split(strings.ReplaceAll(found[1], " or ", ", "), ", ")
}
