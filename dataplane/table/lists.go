package table

import (
	"encoding/json"
	"strconv"
	"strings"
	"unicode"
)

// Programs write a list of skills into a cell in the syntax of their language: ['a', 'b'] in Python, ["a","b"] in JSON,
// {a,b} in PostgreSQL and c("a", "b") in R.

// addListed reports whether text is a list, and if so adds its elements to m.skills.
func (m *Mapper) addListed(text string) bool {
	inside, quoted, ok := insideBrackets(text)
	if !ok {
		return false
	}
	elements, ok := listElements(inside, quoted)
	m.lists = m.lists || len(elements) > 1
	for _, element := range elements {
		m.addSkill(element)
	}
	return ok
}

// insideBrackets returns the text between the brackets of a list. ok is false if text has no list brackets. quoted is
// true if the elements must be quoted. Parentheses require quotes, because unquoted text in parentheses is usually a
// remark.
func insideBrackets(text string) (inside string, quoted, ok bool) {
	if text == "" || !strings.ContainsRune("[{(c", rune(text[0])) {
		return "", false, false
	}
	syntaxes := []struct {
		begin, end string
		quoted     bool
	}{
		{begin: "[", end: "]"},
		{begin: "{", end: "}"},
		{begin: "(", end: ")", quoted: true},
		{begin: "c(", end: ")", quoted: true},
	}
	for _, syntax := range syntaxes {
		rest, begins := strings.CutPrefix(text, syntax.begin)
		if begins && strings.HasSuffix(rest, syntax.end) {
			inside = strings.TrimSuffix(rest, syntax.end)
			return strings.TrimSpace(inside), syntax.quoted, true
		}
	}
	return "", false, false
}

// listElements splits the text between a list's brackets into elements. They are separated by commas or, as in NumPy,
// only by spaces. If quoted is true, every element must be in quotes. ok is false if text is not a list or contains
// nested lists.
func listElements(text string, quoted bool) (elements []string, ok bool) {
	isNumberArray := !quoted && !strings.ContainsAny(text, `,'"`) && strings.Trim(text, "0123456789. \n") == ""
	if isNumberArray {
		return strings.Fields(text), true
	}
	for text != "" {
		var element string
		element, text, ok = cutElement(text, quoted)
		if !ok {
			return nil, false
		}
		elements = append(elements, element)
		rest, hasComma := strings.CutPrefix(strings.TrimSpace(text), ",")
		if rest != "" && !hasComma && !isQuote(rest[0]) { // only a quoted element may follow without a comma
			return nil, false
		}
		text = strings.TrimSpace(rest)
	}
	return elements, true
}

// cutElement cuts the first element off a list. If quoted is true, the element must be in quotes. ok is also false if a
// quote is not closed, or if an unquoted element is empty or contains brackets or quotes. text must not be empty.
func cutElement(text string, quoted bool) (element, rest string, ok bool) {
	if isQuote(text[0]) {
		return cutQuoted(text[1:], text[0])
	}
	end := strings.IndexByte(text, ',')
	if end < 0 {
		end = len(text)
	}
	element = strings.TrimRightFunc(text[:end], unicode.IsSpace)
	ok = !quoted && element != "" && !strings.ContainsAny(element, `[]{}()'"`)
	return element, text[end:], ok
}

// cutQuoted splits text, which follows an opening quote, at the closing quote. mark is the quote character. The element
// is returned with its backslash escapes decoded. ok is false if the closing quote is missing.
func cutQuoted(text string, mark byte) (element, rest string, ok bool) {
	for k := 0; k < len(text); k++ {
		switch text[k] {
		case mark:
			return withoutEscapes(text[:k], mark), text[k+1:], true
		case '\\':
			k++ // skip the escaped byte
		}
	}
	return "", "", false
}

// withoutEscapes decodes the escape sequences in a quoted string.
func withoutEscapes(text string, mark byte) string {
	if strings.IndexByte(text, '\\') < 0 {
		return text
	}
	if mark == '"' { // try JSON first, because strconv does not know its surrogate pairs
		var decoded string
		if err := json.Unmarshal([]byte(`"`+text+`"`), &decoded); err == nil {
			return decoded
		}
	}
	var out strings.Builder
	for text != "" {
		r, _, rest, err := strconv.UnquoteChar(text, mark)
		if err != nil { // not a valid escape sequence, so keep the backslash
			r = rune(text[0])
			rest = text[1:]
		}
		out.WriteRune(r)
		text = rest
	}
	return out.String()
}
