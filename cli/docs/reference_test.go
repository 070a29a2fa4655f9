package docs_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The generated reference pages are up to date. The exception is cli.md, which a test of the same name in package cli
// checks.
func TestReference_IsCurrent(t *testing.T) {
	for file, page := range map[string]struct {
		source string
		write  func(*testing.T, *strings.Builder)
	}{
		"jobs.md":          {"the doc comments of jobfile.Spec and its sections", writeJobs},
		"configuration.md": {"the doc comments of node.CoordinatorFile, node.WorkerFile and their sections", writeConfiguration},
		"rest-api.md":      {"coordinator/api/routes/openapi.json", writeAPI},
		"metrics.md":       {"the Help strings of the Prometheus collectors", writeMetrics},
		"README.md":        {"the table of contents in docs.go and the titles of the pages", writeIndex},
		"alerts.md":        {"the conditions and default rules in coordinator/jobfile/alert_check.go", writeAlerts},
	} {
		t.Run(file, func(t *testing.T) {
			const update = "COHORT_UPDATE=1 go test ./cli ./cli/docs -run TestReference"
			var b strings.Builder
			fmt.Fprintf(&b, "<!-- Generated from %s. Do not edit; run: %s -->\n", page.source, update)
			page.write(t, &b)
			if os.Getenv("COHORT_UPDATE") != "" && !t.Failed() {
				if err := os.WriteFile(file, []byte(b.String()), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			if d := cmp.Diff(read(t, file), b.String()); d != "" {
				t.Errorf("the page is stale; run %s (-page +code):\n%s", update, d)
			}
		})
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func writeHeader(b *strings.Builder, columns ...string) {
	fmt.Fprintf(b, "\n| %s |\n|%s\n", strings.Join(columns, " | "), strings.Repeat("---|", len(columns)))
}

func writeRow(b *strings.Builder, cells ...string) {
	for _, cell := range cells {
		if cell == "" {
			cell = "–"
		}
		fmt.Fprintf(b, "| %s ", strings.ReplaceAll(cell, "|", `\|`))
	}
	b.WriteString("|\n")
}

// codeList formats words as a list of code spans.
func codeList(words ...string) string {
	if strings.Join(words, "") == "" {
		return ""
	}
	return "`" + strings.Join(words, "`, `") + "`"
}

// commentsOf returns a package's doc comments. The map's keys are TYPE, TYPE.FIELD or, for the constant of an alert
// condition, its quoted value.
func commentsOf(t *testing.T, importPath string) map[string]string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join("../..", strings.TrimPrefix(importPath, "cohort/"), "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for _, path := range files {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			if decl, ok := decl.(*ast.GenDecl); ok {
				addComments(all, decl)
			}
		}
	}
	return all
}

func addComments(all map[string]string, decl *ast.GenDecl) {
	for _, spec := range decl.Specs {
		switch spec := spec.(type) {
		case *ast.ValueSpec:
			for _, value := range spec.Values {
				if literal, ok := value.(*ast.BasicLit); ok && strings.HasPrefix(spec.Names[0].Name, "When") {
					all[literal.Value] = spec.Doc.Text()
				}
			}
		case *ast.TypeSpec:
			all[spec.Name.Name] = decl.Doc.Text()
			if fields, ok := spec.Type.(*ast.StructType); ok {
				for _, f := range fields.Fields.List {
					for _, name := range f.Names {
						all[spec.Name.Name+"."+name.Name] = f.Doc.Text()
					}
				}
			}
		}
	}
}

var docsCommand = regexp.MustCompile("`cohort docs ([a-z-]+)`")

// paragraphsOf splits a doc comment into paragraphs of one line each, removes the Go name with which it starts, and
// turns mentions of other pages into links.
func paragraphsOf(comment string) (all []string) {
	_, comment, _ = strings.Cut(comment, " ")
	for paragraph := range strings.SplitSeq(comment, "\n\n") {
		all = append(all, docsCommand.ReplaceAllString(strings.Join(strings.Fields(paragraph), " "), "[$1]($1.md)"))
	}
	return all
}

func capitalize(text string) string {
	if text == "" {
		return ""
	}
	return strings.ToUpper(text[:1]) + text[1:]
}
