package jsonrow

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/bits"
	"strings"

	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// MaxDepth is the maximum nesting depth of values.
const MaxDepth = 256

// parser validates a JSON text (RFC 8259) and extracts the values of the mapped columns in one pass. It stops at the
// first syntax error, and its methods then return false.
type parser struct {
	s       string
	at      int    // position of the next byte
	problem string // describes the syntax error at offset p.at; empty if there is none

	x         *Fields
	out       *schema.Values
	depth     [schema.NumFields]int  // nesting depth at which each value in out was found; 0: not found
	composite [schema.NumFields]bool // the value that was found is an object or a list
	quoted    [schema.NumFields]bool // the value that was found is a string
}

func (p *parser) fault() *schema.Fault {
	return &schema.Fault{Text: fmt.Sprintf("the value is not JSON: %s at byte %d", p.problem, p.at)}
}

// fail records a syntax error at the current position and returns false.
func (p *parser) fail(what string) bool {
	p.problem = what
	return false
}

// end reports whether the whole text is valid and nothing follows it.
func (p *parser) end() bool {
	if p.problem != "" {
		return false
	}
	p.skipSpace()
	if p.at < len(p.s) {
		return p.fail("more text after the end")
	}
	return true
}

// skipSpace skips white space.
func (p *parser) skipSpace() {
	for p.at < len(p.s) && p.s[p.at] <= ' ' && (p.s[p.at] == ' ' || p.s[p.at] == '\n' || p.s[p.at] == '\t' || p.s[p.at] == '\r') {
		p.at++
	}
}

// consume skips white space, and then skips c if it is the next byte. It reports whether c was skipped.
func (p *parser) consume(c byte) bool {
	p.skipSpace()
	if p.at < len(p.s) && p.s[p.at] == c {
		p.at++
		return true
	}
	return false
}

// object parses an object, and stores the values of the mapped columns in it. look says how much of each column name
// the enclosing keys have matched. If look is nil, only the syntax is validated.
func (p *parser) object(depth int, look *paths) bool {
	p.at++ // {
	if depth > MaxDepth {
		return p.fail("too many values in each other")
	}
	if p.consume('}') {
		return true
	}
	for {
		p.skipSpace()
		if p.at == len(p.s) || p.s[p.at] != '"' {
			return p.fail("no key")
		}
		key, ok := p.parseString()
		if !ok {
			return false
		}
		if !p.consume(':') {
			return p.fail("no colon")
		}
		if !p.member(depth, look, key) {
			return false
		}
		if p.consume('}') {
			return true
		}
		if !p.consume(',') {
			return p.fail("neither comma nor brace")
		}
	}
}

// member reads the value of a key, and stores it for each column whose name ends at this key.
func (p *parser) member(depth int, look *paths, key string) bool {
	if look == nil {
		return p.skip(depth)
	}
	into, found := p.x.follow(look, key)
	p.skipSpace()
	start := p.at
	text, group, ok := p.value(depth, into.fields != 0, &into)
	if !ok {
		return false
	}
	for set := found; set != 0; set = set.rest() {
		f := set.first()
		if p.depth[f] != 0 && depth > p.depth[f] {
			continue
		}
		p.quoted[f] = p.s[start] == '"'
		p.out[f] = text
		p.depth[f] = depth
		p.composite[f] = group
		if f == schema.FieldSkill && p.s[start] == '[' {
			joined, flat := joinList(p.s[start:p.at])
			p.out[f] = joined
			p.composite[f] = !flat
		}
	}
	return true
}

// joinList joins the elements of a valid list with value.ListSeparator, omitting nulls. flat is false if the list
// contains anything other than strings, numbers and nulls.
func joinList(list string) (joined string, flat bool) {
	p := parser{s: list, at: 1} // start after the opening bracket
	var all []string
	for !p.consume(']') {
		first := p.s[p.at]
		if strings.IndexByte("{[tf", first) >= 0 {
			return "", false
		}
		if text, _, _ := p.value(0, false, nil); first != 'n' {
			all = append(all, text)
		}
		p.consume(',')
	}
	return strings.Join(all, value.ListSeparator), true
}

// value reads any JSON value, and returns its text if it is a scalar. The result group is true for an object or a list.
// If deeper is true, a nested object is searched for the columns that into describes.
func (p *parser) value(depth int, deeper bool, into *paths) (text string, group, ok bool) {
	if p.at == len(p.s) {
		return "", false, p.fail("no value")
	}
	start := p.at
	switch p.s[p.at] {
	case '{':
		if !deeper {
			into = nil
		}
		return "", true, p.object(depth+1, into)
	case '[':
		return "", true, p.skip(depth)
	case '"':
		text, ok = p.parseString()
		return text, false, ok
	case 'n':
		return "", false, p.literal("null")
	case 'N':
		return "", false, p.literal("NaN") // Python writes NaN for a missing number
	}
	ok = p.skip(depth)
	return p.s[start:p.at], false, ok
}

// skip checks any value without storing it.
func (p *parser) skip(depth int) bool {
	p.skipSpace()
	if p.at == len(p.s) {
		return p.fail("no value")
	}
	switch c := p.s[p.at]; c {
	case '{':
		return p.object(depth+1, nil)
	case '[':
		return p.array(depth + 1)
	case '"':
		_, ok := p.skipString()
		return ok
	case 't':
		return p.literal("true")
	case 'f':
		return p.literal("false")
	case 'n':
		return p.literal("null")
	case 'N':
		return p.literal("NaN")
	}
	return p.number()
}

func (p *parser) array(depth int) bool {
	p.at++ // [
	if depth > MaxDepth {
		return p.fail("too many values in each other")
	}
	if p.consume(']') {
		return true
	}
	for {
		if !p.skip(depth) {
			return false
		}
		if p.consume(']') {
			return true
		}
		if !p.consume(',') {
			return p.fail("neither comma nor bracket")
		}
	}
}

func (p *parser) literal(word string) bool {
	if !strings.HasPrefix(p.s[p.at:], word) {
		return p.fail("no value")
	}
	p.at += len(word)
	return true
}

// number checks a number and skips it.
func (p *parser) number() bool {
	if p.at < len(p.s) && p.s[p.at] == '-' {
		p.at++
	}
	if zero := p.at < len(p.s) && p.s[p.at] == '0'; zero {
		p.at++
	} else if !p.digits() {
		return p.fail("no value")
	}
	if p.at < len(p.s) && p.s[p.at] == '.' {
		p.at++
		if !p.digits() {
			return p.fail("no digit")
		}
	}
	if p.at < len(p.s) && (p.s[p.at] == 'e' || p.s[p.at] == 'E') {
		p.at++
		if p.at < len(p.s) && (p.s[p.at] == '+' || p.s[p.at] == '-') {
			p.at++
		}
		if !p.digits() {
			return p.fail("no digit")
		}
	}
	return true
}

// digits skips digits, and reports whether there was at least one.
func (p *parser) digits() bool {
	start := p.at
	for p.at < len(p.s) && '0' <= p.s[p.at] && p.s[p.at] <= '9' {
		p.at++
	}
	return p.at > start
}

// parseString reads and decodes the string at the current position.
func (p *parser) parseString() (string, bool) {
	start := p.at
	escaped, ok := p.skipString()
	if !ok {
		return "", false
	}
	if !escaped {
		return p.s[start+1 : p.at-1], true
	}
	var text string
	if err := json.Unmarshal([]byte(p.s[start:p.at]), &text); err != nil {
		p.at = start
		return "", p.fail("no string")
	}
	return text, true
}

// skipString skips a string. escaped says whether it contains escapes.
func (p *parser) skipString() (escaped, ok bool) {
	for p.at = skipPlainWords(p.s, p.at+1); p.at < len(p.s); p.at++ {
		switch c := p.s[p.at]; {
		case c == '"':
			p.at++
			return escaped, true
		case c < ' ':
			return escaped, p.fail("a control character")
		case c == '\\':
			escaped = true
			if !p.escape() {
				return escaped, p.fail("no such escape")
			}
		}
	}
	return escaped, p.fail("no end of a string")
}

// skipPlainWords skips eight bytes at a time, and returns the offset of the first quote, backslash or control character. Near the
// end of s, it returns the offset of the remaining bytes instead.
func skipPlainWords(s string, at int) int {
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	for ; at+8 <= len(s); at += 8 {
		word := binary.LittleEndian.Uint64([]byte(s[at : at+8]))
		// Subtracting n from a byte below n sets its high bit, and XOR turns an equal byte into 0.
		special := ((word - ' '*ones) | ((word ^ '"'*ones) - ones) | ((word ^ '\\'*ones) - ones)) &^ word & highBits
		if special != 0 {
			return at + bits.TrailingZeros64(special)/8
		}
	}
	return at
}

// escape validates an escape sequence and advances to its last character.
func (p *parser) escape() bool {
	p.at++
	if p.at == len(p.s) {
		return false
	}
	if p.s[p.at] != 'u' {
		return strings.IndexByte(`"\/bfnrt`, p.s[p.at]) >= 0
	}
	for range 4 {
		p.at++
		if p.at == len(p.s) || strings.IndexByte("0123456789abcdefABCDEF", p.s[p.at]) < 0 {
			return false
		}
	}
	return true
}
