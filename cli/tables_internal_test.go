package cli

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"cohort/cli/progress"
	"cohort/coordinator/wire"
)

const (
	standardWidth = 80
	longAdvice    = "the worker has no free disk space for the shards of this dataset, so no training run can start; " +
		"delete old jobs with cohort operator gc, or add a worker with a larger disk"
)

// longID returns an ID of 36 characters. Such IDs differ only at the end.
func longID(n int) string { return fmt.Sprintf("d41e8a63-0c59-4f72-a6b8-%012d", n) }

// captureTerminal returns the text that write sends to a terminal of the standard width.
func captureTerminal(t *testing.T, write func(terminal *os.File)) string {
	t.Helper()
	control, terminal := openTerminalPair(t, standardWidth)
	screen := make(chan []byte, 1)
	go func() {
		text, _ := io.ReadAll(control) // closing the other end causes an error
		screen <- text
	}()
	write(terminal)
	if err := terminal.Close(); err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(<-screen), "\r", "")
}

// inspectWithPositions calls visit for each syntax node of this package, except in tests.
func inspectWithPositions(t *testing.T, visit func(at token.Position, n ast.Node)) {
	t.Helper()
	names, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	set := token.NewFileSet()
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(set, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(file) {
			visit(set.Position(n.Pos()), n)
		}
	}
}

// headerArgument returns the argument that holds the header, if n is a call that prints a table.
func headerArgument(n ast.Node) (header ast.Expr, ok bool) {
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return nil, false
	}
	switch name := types.ExprString(call.Fun); {
	case strings.HasSuffix(name, ".printTable"), strings.HasSuffix(name, ".printRows"):
		return call.Args[0], true
	case name == "printList":
		return call.Args[3], true
	}
	return nil, false
}

// headerOf returns the header that an expression produces. A part that is computed at run time, such as the jobs of
// "job compare", becomes six columns that are named by IDs.
func headerOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value) // the compiler has checked it
		return text
	case *ast.BinaryExpr:
		return headerOf(e.X) + headerOf(e.Y)
	}
	var names []string
	for k := range 6 {
		names = append(names, longID(1000+k))
	}
	return strings.Join(names, " | ")
}

// sampleRows returns rows in which the given number of leading columns hold IDs, and the last column holds advice.
func sampleRows(columns, ids int) [][]string {
	rows := make([][]string, 2)
	for r := range rows {
		for k := range columns {
			text := fmt.Sprintf("0.7%d%02d", r, k)
			if k < ids {
				text = longID(100*r + k)
			} else if k == columns-1 {
				text = longAdvice
			}
			rows[r] = append(rows[r], text)
		}
	}
	return rows
}

// The test finds the tables in the source, so it also covers new ones.
func TestTables_ShowEveryColumnAt80Columns(t *testing.T) {
	t.Parallel()
	tables := 0
	inspectWithPositions(t, func(at token.Position, n ast.Node) {
		argument, ok := headerArgument(n)
		if !ok {
			return
		}
		tables++
		t.Run(fmt.Sprintf("%s:%d", at.Filename, at.Line), func(t *testing.T) {
			header := headerOf(argument)
			titles := strings.Split(header, " | ")
			for _, ids := range []int{1, 2, len(titles)} {
				rows := sampleRows(len(titles), ids)
				screen := captureTerminal(t, func(terminal *os.File) {
					p := &program{out: &sink{w: terminal}}
					if err := p.printTable(header, rows); err != nil {
						t.Error(err)
					}
				})
				checkScreen(t, screen, standardWidth, slices.Concat(titles, rows[0], rows[1]))
			}
		})
	})
	if tables < 60 {
		t.Errorf("found %d tables, want at least 60: update headerArgument", tables)
	}
}

// A table that is aligned or cut elsewhere would escape TestTables_ShowEveryColumnAt80Columns.
func TestTables_AreAlignedAndCutOnlyByPrintRows(t *testing.T) {
	t.Parallel()
	allowed := map[string][]string{
		"tabwriter": {
			"output.go",
			"docs.go",            // a wide table of the manual becomes a list
			"job_run_changes.go", // a message on stderr, at its full width
		},
		"printAligned": {"output.go", "help.go"},
		"shortenText": {
			"wrap.go", "fit.go",
			"alert.go",      // not on a terminal
			"model_diff.go", // lists of values, at any width
		},
		"…": {"wrap.go"},
	}
	inspectWithPositions(t, func(at token.Position, n ast.Node) {
		used := ""
		if name, ok := n.(*ast.Ident); ok {
			used = name.Name
		}
		if literal, ok := n.(*ast.BasicLit); ok && strings.HasSuffix(literal.Value, `…"`) {
			used = "…"
		}
		if files, ok := allowed[used]; ok && !slices.Contains(files, at.Filename) {
			t.Errorf("%s uses %s: pass the whole text to printTable, which fits it to the terminal", at, used)
		}
	})
}

// serveLongTexts starts a coordinator that has one job and one alert, and rejects all other requests with longAdvice.
func serveLongTexts(t *testing.T) (url string) {
	t.Helper()
	job := wire.Job{ID: longID(1), Name: "retrain", Status: wire.Failed, Reason: longAdvice}
	alert := wire.Alert{ID: longID(2), Rule: "disk_full", Labels: map[string]string{"node": longID(3)}, Text: longAdvice}
	responses := map[string]any{
		"/v1/jobs":   []wire.JobView{{Job: job, Nickname: "calm-otter", ValidAUC: 0.7512}},
		"/v1/alerts": []wire.AlertView{{Alert: alert}},
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		response, ok := responses[r.URL.Path]
		if !ok {
			w.WriteHeader(http.StatusBadRequest)
			response = wire.Error{Code: wire.CodeInvalid, Message: longAdvice}
		}
		_ = json.NewEncoder(w).Encode(response) // the client reports a failure
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestTables_CommandsKeepOutcomesAndAdviceAt80Columns(t *testing.T) {
	t.Parallel()
	url := serveLongTexts(t)
	log := filepath.Join(t.TempDir(), "log.csv")
	text := "student,item,skill,correct,timestamp\n"
	for k := range 20 {
		text += fmt.Sprintf("%s,%s,%s,%d,%d\n", longID(k/2), longID(100), longID(200), k%2, k+1)
	}
	if err := os.WriteFile(log, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for command, want := range map[string][]string{
		"job list":   {"VALID AUC", longID(1), "0.7512", "calm-otter", longAdvice},
		"alert list": {"LABELS", longID(2), "node=" + longID(3), longAdvice},
		"doctor":     {"DETAIL", longAdvice},

		"data import --preview": {"CORRECT", longID(0), longID(100), longID(200), "true", "false"},
	} {
		t.Run(command, func(t *testing.T) {
			args := strings.Fields("cohort " + command + " --addr " + url)
			if strings.HasPrefix(command, "data") {
				args = append(args, log)
			}
			screen := captureTerminal(t, func(terminal *os.File) { Main(t.Context(), args, nil, terminal, t.Output(), nil) })
			table, _, _ := strings.Cut(screen, "\n\n")
			checkScreen(t, table, standardWidth, want)
		})
	}
}

func TestAlertList_ShortensTextInPipe(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	Main(t.Context(), []string{"cohort", "alert", "list", "--addr", serveLongTexts(t)}, nil, &out, io.Discard, nil)
	if want := "  " + longAdvice[:79] + "…\n"; !strings.HasSuffix(out.String(), want) {
		t.Errorf("output = %q, want the suffix %q", &out, want)
	}
}

func TestDisplay_GetsWidthOfTerminal(t *testing.T) {
	t.Parallel()
	p := &program{err: &sink{w: openTerminal(t, standardWidth, "")}}
	bars := p.display().(*progress.Bars)
	bars.End()
	if bars.Width != standardWidth {
		t.Errorf("width of the bars = %d, want %d", bars.Width, standardWidth)
	}
	p.env = map[string]string{"TERM": "dumb"}
	if got := p.display().(*progress.Plain).Width; got != standardWidth {
		t.Errorf("width of the plain display = %d, want %d", got, standardWidth)
	}
}
