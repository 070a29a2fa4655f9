package cli

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/urfave/cli/v2"

	"cohort/cli/session"
)

const updateReference = "COHORT_UPDATE=1 go test ./cli ./cli/docs -run TestReference"

// The page cli.md is up to date. Package docs generates the other reference pages in a test of the same name.
func TestReference_IsCurrent(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	fmt.Fprintf(&b, "<!-- Generated from the help texts of the commands. Do not edit; run: %s -->\n", updateReference)
	b.WriteString("# CLI reference\n\nThis page lists every command with its flags. [Commands](commands.md) explains environment variables,\n" +
		"output formats and exit codes.\n\n## Common flags\n\nEvery command accepts these flags.\n" +
		"A command with other output formats lists them among its own flags.\n")
	common, client := session.CommonFlags([]string{"table", "json"}), session.ClientFlags()
	writeFlags(&b, common)
	b.WriteString("\nCommands that connect to a cluster also accept these flags.\n")
	writeFlags(&b, client)
	for _, c := range (&program{}).commands() {
		writeCommand(t, &b, []*cli.Command{c}, slices.Concat(common, client))
	}
	if os.Getenv("COHORT_UPDATE") != "" {
		if err := os.WriteFile("docs/cli.md", []byte(b.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	page, err := os.ReadFile("docs/cli.md")
	if d := cmp.Diff(string(page), b.String()); d != "" || err != nil {
		t.Errorf("docs/cli.md is stale; run %s (%v, -page +code):\n%s", updateReference, err, d)
	}
}

// writeCommand documents the last command of path and its subcommands. It omits flags that are identical to a flag in
// shared.
func writeCommand(t *testing.T, b *strings.Builder, path []*cli.Command, shared []cli.Flag) {
	c, help := &call{path: path}, &strings.Builder{}
	leaf := c.leaf()
	fmt.Fprintf(b, "\n%s %s\n\n%s.\n", strings.Repeat("#", min(len(path), 2)+1), c.name(), escapeMarkdown(strings.ToUpper(leaf.Usage[:1])+leaf.Usage[1:]))
	for _, sub := range leaf.Subcommands {
		writeCommand(t, b, append(slices.Clone(path), sub), shared)
	}
	if len(leaf.Subcommands) > 0 {
		return
	}
	fmt.Fprintf(b, "\n```text\n%s\n```\n", strings.TrimSpace(c.name()+" [flags] "+leaf.ArgsUsage))
	for paragraph := range strings.SplitSeq(strings.Trim(leaf.Description, "\n"), "\n\n") {
		if strings.Contains(paragraph, "  ") { // preformatted, as in WrapText
			fmt.Fprintf(b, "\n```text\n%s\n```\n", paragraph)
		} else if paragraph != "" {
			fmt.Fprintf(b, "\n%s\n", escapeMarkdown(paragraph))
		}
	}
	writeFlags(b, slices.DeleteFunc(slices.Clone(leaf.Flags), func(f cli.Flag) bool {
		return slices.ContainsFunc(shared, func(s cli.Flag) bool { return flagHead(s) == flagHead(f) && flagUsage(s) == flagUsage(f) })
	}))
	if err := (&program{&session.Session{Out: &session.Sink{W: help}}}).help(c); err != nil {
		t.Fatal(err)
	}
	if _, examples, ok := strings.Cut(help.String(), "\nExamples:"); ok {
		fmt.Fprintf(b, "\nExamples:\n\n```text%s```\n", strings.ReplaceAll(examples, "\n  ", "\n"))
	}
}

func writeFlags(b *strings.Builder, flags []cli.Flag) {
	if len(flags) > 0 {
		b.WriteString("\n| Flag | Description |\n|---|---|\n")
	}
	for _, f := range flags {
		usage := flagUsage(f)
		if f.Names()[0] == "threads" { // the default depends on the machine
			usage, _, _ = strings.Cut(usage, " (default ")
			usage += " (default: the number of CPUs)"
		}
		fmt.Fprintf(b, "| `%s` | %s |\n", flagHead(f), strings.ReplaceAll(escapeMarkdown(usage), "|", `\|`))
	}
}

// escapeMarkdown keeps a placeholder such as <FLAG> from being read as an HTML tag.
func escapeMarkdown(text string) string { return strings.ReplaceAll(text, "<", `\<`) }
