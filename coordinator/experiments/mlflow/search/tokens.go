package search

import (
	"fmt"
	"regexp"
	"strings"
)

// tokenPattern matches an operator, a parenthesis, a comma or a word. A word is a name, a number or a string, and may
// contain quoted parts, as in params.`model.kind`.
var tokenPattern = regexp.MustCompile(`^\s*(!=|<>|[<>]=?|=|[(),]|(?:'(?:''|[^'])*'|"(?:""|[^"])*"|` + "`[^`]*`" + `|[^\s'"` + "`" + `!<>=(),])+)`)

// tokens is the unread remainder of a tokenized expression.
type tokens []string

func splitTokens(text string) (all tokens, err error) {
	for text = strings.TrimSpace(text); text != ""; {
		m := tokenPattern.FindStringSubmatch(text)
		if m == nil {
			return nil, fmt.Errorf("cannot parse %.40s: is a quote missing?", strings.TrimSpace(text))
		}
		all = append(all, m[1])
		text = text[len(m[0]):]
	}
	return all, nil
}

// next consumes and returns the next token, or "" at the end.
func (t *tokens) next() string {
	if len(*t) == 0 {
		return ""
	}
	first := (*t)[0]
	*t = (*t)[1:]
	return first
}

// skip consumes a phrase such as "NOT IN" if it comes next, ignoring case, and reports whether it did.
func (t *tokens) skip(phrase string) bool {
	words := strings.Fields(phrase)
	for k, word := range words {
		if k >= len(*t) || !strings.EqualFold((*t)[k], word) {
			return false
		}
	}
	*t = (*t)[len(words):]
	return true
}

// text consumes a quoted string.
func (t *tokens) text() (string, error) {
	token := t.next()
	if token == "" || token[0] == '`' || trimQuotes(token) == token {
		return "", fmt.Errorf("expected a quoted string, got %s", describeToken(token))
	}
	return trimQuotes(token), nil
}

// list consumes a parenthesized list of strings, such as ('a', 'b'). It allows a trailing comma, which Python writes
// for a one-element tuple.
func (t *tokens) list() (all []string, err error) {
	if !t.skip("(") {
		return nil, fmt.Errorf("expected a list such as ('a', 'b'), got %s", describeToken(t.next()))
	}
	for {
		text, err := t.text()
		if err != nil {
			return nil, err
		}
		all = append(all, text)
		more := t.skip(",")
		if t.skip(")") {
			return all, nil
		}
		if !more {
			return nil, fmt.Errorf("expected a comma or the end of the list, got %s", describeToken(t.next()))
		}
	}
}

func describeToken(token string) string {
	if token == "" {
		return "the end"
	}
	return fmt.Sprintf("%.40s", token)
}
