package docs

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A Section is a heading and the text up to the next heading of any level.
type Section struct {
	Heading string
	Anchor  string // the fragment of a link to the heading, as GitHub forms it
	Level   int    // 1 for the page's title
	Text    string // includes the heading's line
}

var (
	headingLine = regexp.MustCompile(`^(#{1,6}) +(.*\S)`)
	link        = regexp.MustCompile(`\[([^\]]+)\]\([^)\n]+\)`)
	notInAnchor = regexp.MustCompile(`[^\pL\pN _-]`)
)

// Sections splits the page at its headings.
func (p Page) Sections() []Section {
	var all []Section
	seen := map[string]int{}
	code := false
	for line := range strings.Lines(StripComment(p.Text)) {
		code = code != isFence(line)
		if m := headingLine.FindStringSubmatch(line); m != nil && !code {
			heading := plainText(m[2])
			anchor := anchorOf(heading)
			seen[anchor]++
			if seen[anchor] > 1 {
				anchor += "-" + strconv.Itoa(seen[anchor]-1)
			}
			all = append(all, Section{Heading: heading, Anchor: anchor, Level: len(m[1])})
		}
		if len(all) > 0 {
			all[len(all)-1].Text += line
		}
	}
	return all
}

// Section returns the section that has the given anchor or heading. Its text includes its subsections.
func (p Page) Section(name string) (Section, bool) {
	all := p.Sections()
	k := slices.IndexFunc(all, func(s Section) bool { return s.Anchor == anchorOf(name) })
	if k < 0 {
		return Section{}, false
	}
	found := all[k]
	for _, s := range all[k+1:] {
		if s.Level <= found.Level {
			break
		}
		found.Text += s.Text
	}
	found.Text = strings.TrimSpace(found.Text) + "\n"
	return found, true
}

func isFence(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "```") }

func anchorOf(heading string) string {
	return strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
}

// plainText removes the Markdown of links, code spans and bold text.
func plainText(markdown string) string {
	return strings.NewReplacer("`", "", "**", "", `\|`, "|").Replace(link.ReplaceAllString(markdown, "$1"))
}
