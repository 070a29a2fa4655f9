package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"cohort/cli/progress"
)

// A sink is a writer that records its first error, so that callers can print in several steps and check for errors
// once. It is safe for concurrent use by progress bars, loggers and messages.
type sink struct {
	mu  sync.Mutex // guards the fields below
	w   io.Writer
	err error

	onError func(error) // called with the error of each failed write; may be nil
}

func (s *sink) onFailure(failed func(error)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.onError = failed
}

func (s *sink) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n, err := s.w.Write(b)
	if s.err == nil {
		s.err = err
	}
	if err != nil && s.onError != nil {
		s.onError(err)
	}
	return n, err
}

func (s *sink) printf(format string, args ...any) {
	_, _ = fmt.Fprintf(s, format, args...) // Write records the error
}

func (s *sink) failure() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return fmt.Errorf("print: %w", s.err)
	}
	return nil
}

// printf writes to stdout.
func (p *program) printf(format string, args ...any) { p.out.printf(format, args...) }

// printJSON prints v as a single line, so that scripts can parse the last line of the output.
func (p *program) printJSON(v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("encode output: %w", err)
	}
	p.printf("%s\n", text)
	return nil
}

// printTable prints rows with aligned columns. header holds the column titles, separated by " | ".
func (p *program) printTable(header string, rows [][]string) error {
	return p.printRows(append([][]string{strings.Split(header, " | ")}, rows...))
}

// printRows prints rows, of which the first is the header, with aligned columns. On a terminal, it fits them to the width.
func (p *program) printRows(rows [][]string) error {
	width := terminalWidth(p.out.w)
	if width == 0 {
		return p.printAligned(rows)
	}
	if _, err := io.WriteString(p.out, strings.Join(fitRows(rows, width), "\n")+"\n"); err != nil {
		return fmt.Errorf("print: %w", err)
	}
	return nil
}

// printAligned writes rows with aligned columns, at their full width. Commands use printRows or printTable instead.
func (p *program) printAligned(rows [][]string) error {
	w := tabwriter.NewWriter(p.out, 0, 0, 2, ' ', 0)
	var lines []string
	for _, r := range rows {
		lines = append(lines, strings.Join(r, "\t"))
	}
	if _, err := io.WriteString(w, strings.Join(lines, "\n")+"\n"); err != nil {
		return fmt.Errorf("print: %w", err)
	}
	if err := w.Flush(); err != nil {
		return fmt.Errorf("print: %w", err)
	}
	return nil
}

// printList prints a list as JSON, as IDs only (--quiet), or as a table, depending on the flags.
func printList[T any](p *program, list []T, id func(T) string, header string, row func(T) []string) error {
	if p.format == "json" {
		if list == nil {
			list = []T{}
		}
		return p.printJSON(list)
	}
	if p.quiet {
		for _, v := range list {
			p.printf("%s\n", id(v))
		}
		return nil
	}
	rows := make([][]string, len(list))
	for k, v := range list {
		rows[k] = row(v)
	}
	return p.printTable(header, rows)
}

// timeAgo formats Unix milliseconds as a duration followed by "ago". It returns a dash for 0.
func timeAgo(ms int64, now time.Time) string {
	if ms == 0 {
		return "-"
	}
	return formatDuration(now.Sub(time.UnixMilli(ms))) + " ago"
}

// formatDuration, groupDigits and oneLine are shorthands for the functions in package progress.

func formatDuration(d time.Duration) string { return progress.FormatDuration(d) }

func groupDigits[N int | int64](n N) string { return progress.GroupDigits(n) }

func oneLine(s string) string { return progress.OneLine(s) }

// valueOrDash returns s, or a dash when it is empty.
func valueOrDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

// plural formats a count and a noun. It appends "s" to the noun unless n is 1.
func plural(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return groupDigits(n) + " " + noun
}
