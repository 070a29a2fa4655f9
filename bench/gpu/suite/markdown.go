package main

import (
	"fmt"
	"strings"
)

// table is a section of the report.
type table struct {
	title  string
	method string // a paragraph above the table
	header []string
	rows   [][]string
}

func (t *table) add(cells ...string) { t.rows = append(t.rows, cells) }

// markdown returns the section, or nothing if it has no rows.
func (t table) markdown() string {
	if len(t.rows) == 0 {
		return ""
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\n## %s\n\n", t.title)
	if t.method != "" {
		fmt.Fprintf(&b, "%s\n\n", t.method)
	}
	b.WriteString(markdownRow(t.header))
	b.WriteString(strings.Repeat("|---", len(t.header)) + "|\n")
	for _, row := range t.rows {
		b.WriteString(markdownRow(row))
	}
	return b.String()
}

func markdownRow(cells []string) string {
	escape := strings.NewReplacer("|", `\|`, "\n", " ")
	var b strings.Builder
	for _, cell := range cells {
		fmt.Fprintf(&b, "| %s ", escape.Replace(cell))
	}
	return b.String() + "|\n"
}

// missing is the cell of a value that was not measured.
const missing = "–"

func formatCode(text string) string             { return "`" + text + "`" }
func formatSeconds(seconds float64) string      { return fmt.Sprintf("%.2f s", seconds) }
func formatMilliseconds(seconds float64) string { return fmt.Sprintf("%.3f ms", 1e3*seconds) }
func formatMicroseconds(seconds float64) string { return fmt.Sprintf("%.1f µs", 1e6*seconds) }
func formatPercent(fraction float64) string     { return fmt.Sprintf("%.1f %%", 100*fraction) }
func formatRatio(ratio float64) string          { return fmt.Sprintf("%.2f×", ratio) }
