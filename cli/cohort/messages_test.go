package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// allowedMatches gives the reason why a file may match words that also occur in our messages.
var allowedMatches = map[string]string{
	"dataplane/support/reword/reword.go":           "it translates stored texts for display, and decides nothing",
	"coordinator/auth/privacy/command_errors.go":   "it matches errors that were stored below feature level 26",
	"coordinator/auth/privacy/logs.go":             "it matches log lines that were stored below feature level 15",
	"coordinator/cluster/state/deploy_decision.go": "a migration matches reasons that were stored before it",
	"dataplane/source/postgres/pooler.go":          "it matches PgBouncer's errors",
	"dataplane/table/decode/summary.go":            "it matches cells of users' files",
	"dataplane/table/detect/points.go":             "it matches headers of users' files",
	"dataplane/table/detect/questions.go":          "it matches headers of users' files",
	"dataplane/table/survey_students.go":           "it matches cells of users' files",
	"cli/importer/spec.go":                         "it matches the name of a DataShop column",
	"cli/docs/search.go":                           "it matches the words of a search",
}

// A match on a copy of a message stops working, without any error, when the message is reworded.
func TestLint_NoCodeMatchesOurOwnMessages(t *testing.T) {
	t.Parallel()
	var scan messageScan
	sources(t, func(file string, _ *token.FileSet, f *ast.File) { scan.addFile(file, f) })
	needed := map[string]bool{}
	for _, m := range scan.findOwnMatches() {
		needed[m.file] = true
		if allowedMatches[m.file] == "" {
			t.Errorf("%s: %q matches one of our messages: decide by a code or a type, or define the message in dataplane/phrase",
				fileSet.Position(m.pos), m.text)
		}
	}
	for file := range allowedMatches {
		if !needed[file] {
			t.Errorf("%s matches none of our messages: remove it from allowedMatches", file)
		}
	}
}

func TestMessageScan_FindsEachFormOfMatch(t *testing.T) {
	t.Parallel()
	const writer = `package p; func write() { fmt.Errorf("the queue %s has no room", name) }; `
	for code, want := range map[string]int{
		`func f() { strings.Contains(s, "has no room") }`:                                1,
		`func f() { bytes.HasSuffix(s, []byte(" no room")) }`:                            1,
		`func f() { _ = s == name+" has no room" }`:                                      1,
		`func f() { _ = s == "the queue jobs has no room" }`:                             1,
		`func f() { switch s { case "has no room": } }`:                                  1,
		`func f() { strings.HasPrefix(job.Reason, "queue") }`:                            1,
		`var full = regexp.MustCompile("^the queue \\S+ has")`:                           1,
		`const full = "has no room"; func f() { strings.Cut(s, full) }`:                  1,
		`func f() { for _, end := range []string{"no room"} { strings.Index(s, end) } }`: 1,
		`const full = "has no room"; func f() { strings.Cut(s, full); New(full) }`:       0,
		`func f() { strings.Contains(err.Error(), "connection reset") }`:                 0,
		`func f() { _ = key == "queue" }`:                                                0,
	} {
		var scan messageScan
		scan.addFile("p/p.go", parseText(t, writer+code))
		if got := len(scan.findOwnMatches()); got != want {
			t.Errorf("%s: found %d matches, want %d", code, got, want)
		}
	}
}

func parseText(t *testing.T, code string) *ast.File {
	t.Helper()
	f, err := parser.ParseFile(token.NewFileSet(), "", code, 0)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// literal is a string literal in Go source.
type literal struct {
	file, text string
	pos        token.Pos
	name       string // the directory and the name of the constant or variable that has the literal, if any
	isMatched  bool
	isPattern  bool // the literal is a regular expression
	isMessage  bool // the literal is compared with a message, so a single word counts too
}

// messageScan collects the string literals of Go files, and how they are used.
type messageScan struct {
	literals []literal
	matched  map[string]literal // how each name is matched
	written  map[string]bool    // the names that are also used outside matches
}

var (
	searchFunction = regexp.MustCompile(`^(strings|bytes|slices)\.` +
		`(Contains|Has\w+|Cut\w*|(Last)?Index|Trim(Pre|Suf)fix|Replace(All)?|Split\w*|Equal(Fold)?|Count)$`)
	patternFunction = regexp.MustCompile(`^(regexp\.|strings\.NewReplacer$|fmt\.Sscanf$)`)
	messageValue    = regexp.MustCompile(`\.(Reason|Message|Warning|Error|Error\(\))$`)
	twoWords        = regexp.MustCompile(`[A-Za-z]{2}\S* \S*[A-Za-z]{2}`)
	oneWord         = regexp.MustCompile(`[a-z]{3}`)
	formatVerb      = regexp.MustCompile(`%[-+.\d\[\]]*[a-z]`)
	patternSyntax   = regexp.MustCompile(`\\.|\[[^\]]*\]|\(\?\w*:?|[.*+?^$|(){}]`)
	notMessage      = regexp.MustCompile(`^(cohort |[A-Z]+ /|\s*(model|kind): )`) // a command, a route or a line of a job file
)

// matchOperands returns the expressions that a node searches for or compares, and whether they are patterns.
func matchOperands(node ast.Node) (operands []ast.Expr, isPattern bool) {
	switch n := node.(type) {
	case *ast.BinaryExpr:
		if n.Op == token.EQL || n.Op == token.NEQ {
			return []ast.Expr{n.X, n.Y}, false
		}
	case *ast.SwitchStmt:
		if n.Tag == nil {
			return nil, false
		}
		operands = []ast.Expr{n.Tag}
		for _, clause := range n.Body.List {
			if c, ok := clause.(*ast.CaseClause); ok {
				operands = append(operands, c.List...)
			}
		}
	case *ast.CallExpr:
		name := types.ExprString(n.Fun)
		if searchFunction.MatchString(name) {
			return n.Args[:2], false
		}
		if patternFunction.MatchString(name) {
			return n.Args, true
		}
	}
	return operands, false
}

func (s *messageScan) addFile(file string, f *ast.File) {
	if s.matched == nil {
		s.matched = map[string]literal{}
		s.written = map[string]bool{}
	}
	uses := map[ast.Node]literal{}
	declared := map[ast.Node]bool{}
	qualify := func(id *ast.Ident) string { return path.Dir(file) + "." + id.Name }
	declare := func(id *ast.Ident, value ast.Expr) {
		declared[id] = true
		for _, part := range partsOf(value) {
			if !id.IsExported() { // another package may write an exported name
				uses[part] = literal{name: qualify(id)}
			}
		}
	}
	for node := range ast.Preorder(f) { // a node precedes its operands
		operands, isPattern := matchOperands(node)
		isMessage := slices.ContainsFunc(operands, func(e ast.Expr) bool { return messageValue.MatchString(types.ExprString(e)) })
		for _, operand := range operands {
			for _, part := range partsOf(operand) {
				uses[part] = literal{isMatched: true, isPattern: isPattern, isMessage: isMessage}
			}
		}
		use := uses[node]
		switch n := node.(type) {
		case *ast.ValueSpec:
			for k := range min(len(n.Names), len(n.Values)) {
				declare(n.Names[k], n.Values[k])
			}
		case *ast.RangeStmt:
			if id, ok := n.Value.(*ast.Ident); ok {
				declare(id, n.X)
			}
		case *ast.Ident:
			if use.isMatched {
				s.matched[qualify(n)] = use
			} else if !declared[n] {
				s.written[qualify(n)] = true
			}
		case *ast.BasicLit:
			use.file, use.pos = file, n.Pos()
			use.text, _ = strconv.Unquote(n.Value) // empty for a number
			s.literals = append(s.literals, use)
		}
	}
}

// partsOf returns the leaves of a concatenation, a list or a conversion to bytes.
func partsOf(e ast.Expr) (parts []ast.Expr) {
	var inner []ast.Expr
	switch n := e.(type) {
	case *ast.BinaryExpr:
		inner = []ast.Expr{n.X, n.Y}
	case *ast.CompositeLit:
		inner = n.Elts
	case *ast.CallExpr:
		if name := types.ExprString(n.Fun); name == "[]byte" || name == "fmt.Sprintf" {
			inner = n.Args
		}
	default:
		return []ast.Expr{e}
	}
	for _, e := range inner {
		parts = append(parts, partsOf(e)...)
	}
	return parts
}

// findOwnMatches returns the matched literals whose words another literal writes. The other matches are on the messages of
// other programs, or on users' data.
func (s *messageScan) findOwnMatches() []literal {
	var matches []literal
	var written []string
	for _, l := range s.literals {
		if use, ok := s.matched[l.name]; ok && !s.written[l.name] {
			l.isMatched = true
			l.isPattern = use.isPattern
			l.isMessage = use.isMessage
		}
		if l.isMatched {
			matches = append(matches, l)
		} else if strings.Contains(l.text, " ") || l.name != "" {
			written = append(written, formatVerb.Split(l.text, -1)...)
		}
	}
	all := strings.Join(written, "\x00")
	ends := slices.DeleteFunc(written, func(text string) bool { return !strings.HasPrefix(text, " ") || !twoWords.MatchString(text) })
	return slices.DeleteFunc(matches, func(m literal) bool { return !m.quotes(all, ends) })
}

// quotes reports whether the literal has words that occur in all, or ends like a message that begins with a variable.
func (l literal) quotes(all string, ends []string) bool {
	pieces := formatVerb.Split(l.text, -1)
	if l.isPattern {
		pieces = patternSyntax.Split(l.text, -1)
	}
	return slices.ContainsFunc(pieces, func(piece string) bool {
		isProse := twoWords.MatchString(piece) || (l.isMessage && oneWord.MatchString(piece))
		if !isProse || notMessage.MatchString(piece) {
			return false
		}
		endsAlike := slices.ContainsFunc(ends, func(end string) bool { return strings.HasSuffix(piece, end) })
		return endsAlike || strings.Contains(all, strings.TrimLeft(piece, " "))
	})
}
