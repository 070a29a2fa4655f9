package decode

import (
	"bufio"
	"bytes"
	"regexp"

	"cohort/dataplane/table/schema"
)

// jsonStart matches the beginning of an object or of a list of objects. It requires a key, because a row of delimited text
// below a comment may begin with a brace, as in {6F9619FF-8B86}.
var jsonStart = regexp.MustCompile(`^(?:\[\s*)?\{\s*"(?:[^"\\]|\\.)*"\s*:`)

// skipJSONComments discards the comments at the beginning of a text, if JSON follows them.
func (f *File) skipJSONComments(text *bufio.Reader) {
	if f.Rules.Before(schema.IdentityRules) {
		return
	}
	head, _ := text.Peek(readAhead) // any error recurs when the file is read
	_, _ = text.Discard(jsonCommentBytes(head))
}

// jsonCommentBytes returns the length of the comments and spaces that precede JSON, or 0 if there are no such comments.
func jsonCommentBytes(head []byte) int {
	rest := head
	for {
		rest = bytes.TrimLeft(rest, " \t\r\n")
		after, isComment := cutComment(rest)
		if !isComment {
			return 0
		}
		rest = bytes.TrimLeft(after, " \t\r\n")
		if jsonStart.Match(rest) {
			return len(head) - len(rest)
		}
	}
}

// cutComment returns the text after a leading comment.
func cutComment(text []byte) (after []byte, ok bool) {
	if inside, isBlock := bytes.CutPrefix(text, []byte("/*")); isBlock {
		_, after, ok = bytes.Cut(inside, []byte("*/"))
		return after, ok
	}
	if !isCommentLine(text) {
		return nil, false
	}
	end := bytes.IndexAny(text, "\r\n")
	return text[end+1:], end >= 0
}

func isCommentLine(line []byte) bool {
	return bytes.HasPrefix(line, []byte("#")) || bytes.HasPrefix(line, []byte("//")) || bytes.HasPrefix(line, []byte("--"))
}

// withoutCommentLines omits the comments between JSON Lines, which occur if files with a comment are concatenated.
func (f *File) withoutCommentLines(objects jsonObjects) jsonObjects {
	if f.Rules.Before(schema.IdentityRules) {
		return objects
	}
	return func(yield func([]byte, error) bool) {
		for object, err := range objects {
			if isCommentLine(object) {
				continue
			}
			if !yield(object, err) {
				return
			}
		}
	}
}
