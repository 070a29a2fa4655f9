package docs

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestFormatPage_RendersMarkdownForTerminal(t *testing.T) {
	t.Parallel()
	text := "# Title\n\n![A screen](x.png)\n\nSee `x` and [y](y.md).\n\n| a | b |\n|---|---|\n| long | c |\n\n```\nls # all\n```\n"
	want := "\x1b[1mTitle\x1b[0m\n\nSee x and y.\n\na     b\nlong  c\n\n    ls # all\n"
	if d := cmp.Diff(want, formatPage(text, true, 80)); d != "" {
		t.Error(d)
	}
}

func TestFormatPage_ListsTheRowsOfAWideTable(t *testing.T) {
	t.Parallel()
	text := "<!-- generated -->\n| Key | Default | Description |\n|---|---|---|\n| `lr` | 0.1 | The initial learning rate. |\n| `x` | – | a\\|b |\n"
	want := "lr\n    Default: 0.1\n    The initial learning\n    rate.\nx\n    a|b\n"
	if d := cmp.Diff(want, formatPage(text, false, 25)); d != "" {
		t.Error(d)
	}
}
