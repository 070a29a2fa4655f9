package session

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
	"text/tabwriter"

	"cohort/cli/textfit"
)

// A Sink is a writer that records its first error, so that callers can print in several steps and check for errors
// once. It is safe for concurrent use by progress bars, loggers and messages.
type Sink struct {
	mu  sync.Mutex // guards the fields below
	W   io.Writer
	err error

	onError func(error) // called with the error of each failed write; may be nil
}

// OnFailure sets the function that is called with the error of each failed write.
func (s *Sink) OnFailure(failed func(error)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.onError = failed
}

func (s *Sink) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n, err := s.W.Write(b)
	if s.err == nil {
		s.err = err
	}
	if err != nil && s.onError != nil {
		s.onError(err)
	}
	return n, err
}

// Printf writes formatted text. Failure returns its error.
func (s *Sink) Printf(format string, args ...any) {
	_, _ = fmt.Fprintf(s, format, args...) // Write records the error
}

// Failure returns the first error of a write, or nil.
func (s *Sink) Failure() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return fmt.Errorf("print: %w", s.err)
	}
	return nil
}

// Printf writes to stdout.
func (p *Session) Printf(format string, args ...any) { p.Out.Printf(format, args...) }

// PrintJSON prints v as a single line, so that scripts can parse the last line of the output.
func (p *Session) PrintJSON(v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("encode output: %w", err)
	}
	p.Printf("%s\n", text)
	return nil
}

// PrintTable prints rows with aligned columns. header holds the column titles, separated by " | ".
func (p *Session) PrintTable(header string, rows [][]string) error {
	return p.PrintRows(append([][]string{strings.Split(header, " | ")}, rows...))
}

// PrintRows prints rows, of which the first is the header, with aligned columns. On a terminal, it fits them to the width.
func (p *Session) PrintRows(rows [][]string) error {
	width := textfit.TerminalWidth(p.Out.W)
	if width == 0 {
		return p.PrintAligned(rows)
	}
	if _, err := io.WriteString(p.Out, strings.Join(textfit.FitRows(rows, width), "\n")+"\n"); err != nil {
		return fmt.Errorf("print: %w", err)
	}
	return nil
}

// PrintAligned writes rows with aligned columns, at their full width. Commands use PrintRows or PrintTable instead.
func (p *Session) PrintAligned(rows [][]string) error {
	w := tabwriter.NewWriter(p.Out, 0, 0, 2, ' ', 0)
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

// PrintList prints a list as JSON, as IDs only (--quiet), or as a table, depending on the flags. The table omits each optional
// column that has only dashes.
func PrintList[T any](p *Session, list []T, id func(T) string, header string, row func(T) []string, optional ...string) error {
	if p.Format == "json" {
		if list == nil {
			list = []T{}
		}
		return p.PrintJSON(list)
	}
	if p.Quiet {
		for _, v := range list {
			p.Printf("%s\n", id(v))
		}
		return nil
	}
	rows := [][]string{strings.Split(header, " | ")}
	for _, v := range list {
		rows = append(rows, row(v))
	}
	textfit.DropEmptyColumns(rows, optional)
	return p.PrintRows(rows)
}
