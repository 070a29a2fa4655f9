package search

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Filter is a list of conditions that must all hold. The zero value matches every record.
type Filter []condition

type condition struct {
	field  Field
	absent bool // the condition holds for records that lack the field
	holds  func(Value) bool
}

// PromptTag is the tag that MLflow clients use to distinguish prompts from models. Clients search for models with the
// condition tag != 'true', and expect it to match records without the tag.
const PromptTag = "mlflow.prompt.is_prompt"

// ParseFilter parses comparisons joined by AND.
func (s Schema) ParseFilter(text string) (f Filter, err error) {
	t, err := splitTokens(text)
	for err == nil && len(t) > 0 {
		if len(f) > 0 && !t.skip("AND") {
			err = fmt.Errorf("expected AND, got %s", describeToken(t.next()))
			break
		}
		var c condition
		c, err = s.parseCondition(&t)
		f = append(f, c)
	}
	if err != nil {
		return nil, fmt.Errorf("filter %.200q: %w", text, err)
	}
	return f, nil
}

func (s Schema) parseCondition(t *tokens) (c condition, err error) {
	var numeric bool
	if c.field, numeric, err = s.field(t.next()); err != nil {
		return c, err
	}
	if numeric {
		c.holds, err = parseNumberTest(t)
		return c, err
	}
	if c.field.Kind == Tag || c.field.Kind == Param {
		c.absent = t.skip("IS NULL")
		if c.absent || t.skip("IS NOT NULL") {
			c.holds = func(Value) bool { return !c.absent }
			return c, nil
		}
	}
	c.holds, err = parseTextTest(t)
	c.absent = err == nil && c.field == Field{Tag, PromptTag} && c.holds(Value{Text: "false"})
	return c, err
}

func parseNumberTest(t *tokens) (func(Value) bool, error) {
	operator := t.next()
	token := t.next()
	bound, err := strconv.ParseFloat(token, 64)
	test := map[string]func(Value) bool{
		"=": func(v Value) bool { return v.Number == bound }, "!=": func(v Value) bool { return v.Number != bound },
		"<": func(v Value) bool { return v.Number < bound }, "<=": func(v Value) bool { return v.Number <= bound },
		">": func(v Value) bool { return v.Number > bound }, ">=": func(v Value) bool { return v.Number >= bound },
	}[operator]
	switch {
	case test == nil:
		return nil, fmt.Errorf("numbers must be compared with =, !=, <, <=, > or >=, not with %s", describeToken(operator))
	case err != nil:
		return nil, fmt.Errorf("expected a number, got %s", describeToken(token))
	}
	return test, nil
}

func parseTextTest(t *tokens) (func(Value) bool, error) {
	if negated := t.skip("NOT IN"); negated || t.skip("IN") {
		list, err := t.list()
		return func(v Value) bool { return slices.Contains(list, v.Text) != negated }, err
	}
	operator := strings.ToUpper(t.next())
	if !slices.Contains([]string{"=", "!=", "LIKE", "ILIKE"}, operator) {
		return nil, fmt.Errorf("strings must be compared with =, !=, LIKE, ILIKE, IN or NOT IN, not with %s", describeToken(operator))
	}
	text, err := t.text()
	if err != nil {
		return nil, err
	}
	if operator == "=" || operator == "!=" {
		return func(v Value) bool { return (v.Text == text) == (operator == "=") }, nil
	}
	return parsePattern(text, operator == "ILIKE")
}

// parsePattern compiles a LIKE pattern, in which % matches any text and _ matches any single character.
func parsePattern(text string, anyCase bool) (func(Value) bool, error) {
	if pieces := strings.Split(text, "%"); !anyCase && len(pieces) > 1 && !strings.Contains(text, "_") { // common patterns need no regular expression
		return func(v Value) bool { return hasPieces(v.Text, pieces) }, nil
	}
	flags := "(?s)"
	if anyCase {
		flags = "(?si)"
	}
	pattern, err := regexp.Compile(flags + "^" + strings.NewReplacer("%", ".*", "_", ".").Replace(regexp.QuoteMeta(text)) + "$")
	if err != nil {
		return nil, fmt.Errorf("pattern %.40q: %w", text, err)
	}
	return func(v Value) bool { return pattern.MatchString(v.Text) }, nil
}

// hasPieces reports whether text starts with the first piece, ends with the last piece, and contains the other pieces
// in order between them.
func hasPieces(text string, pieces []string) bool {
	text, ok := strings.CutPrefix(text, pieces[0])
	for k := 1; ok && k < len(pieces)-1; k++ {
		_, text, ok = strings.Cut(text, pieces[k])
	}
	return ok && strings.HasSuffix(text, pieces[len(pieces)-1])
}

// Matches reports whether all conditions hold for a record.
func (f Filter) Matches(r Record) bool {
	for _, c := range f {
		v, ok := r.Lookup(c.field)
		for ok && !c.holds(v) {
			if v.Next == nil {
				return false
			}
			v = *v.Next
		}
		if !ok && !c.absent {
			return false
		}
	}
	return true
}
