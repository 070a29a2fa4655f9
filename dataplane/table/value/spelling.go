package value

import (
	"regexp"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// Spelling returns the canonical form of a name, ignoring differences in letter case, character width, and punctuation
// between and after words. The form is in lower case, has one space between words, and does not end in a full stop. For
// example, "Linear_Equations." becomes "linear equations".
//
// Symbols, and punctuation that is not next to a word, carry meaning and are kept. So C, C++ and C# stay distinct, and
// so do 1.1 and 11, x+1 and x-1, and x² and x2.
//
// The name must be in the form that Name returns. Datasets store the result, so a change needs a feature level.
func Spelling(name string) string {
	mayChange := func(r rune) bool { return (r < '0' || r > '9') && (r < 'a' || r > 'z') }
	if !strings.ContainsFunc(name, mayChange) {
		return name
	}

	plain := []rune(norm.NFC.String(strings.Map(plainRune, name)))
	out := make([]rune, 0, len(plain))
	for k := 0; k < len(plain); {
		end := k // the end of the run of punctuation that begins at k
		for end < len(plain) && strings.ContainsRune(punctuation, plain[end]) {
			end++
		}
		if end == k {
			out = append(out, plain[k])
			k++
			continue
		}
		replacement := plainPunctuation(plain[:k], string(plain[k:end]), plain[end:])
		out = append(out, []rune(replacement)...)
		k = end
	}

	name = string(out)
	if !strings.ContainsAny(name, "/(") {
		return name
	}
	return spaceAroundSymbol.ReplaceAllString(name, "$1")
}

var spaceAroundSymbol = regexp.MustCompile(` ?([/(]) ?`)

// punctuation lists the characters that people write between and after words without changing the meaning.
const punctuation = " _-.,:;!?'"

// plainRune returns a character in lower case and ordinary width, and typographic punctuation as ASCII.
func plainRune(r rune) rune {
	switch {
	case r <= unicode.MaxASCII:
	case r == '。', r == '｡':
		return '.'
	case r == '、', r == '､':
		return ','
	case r == '’', r == '‘':
		return '\''
	case r == '“', r == '”':
		return '"'
	case r == '−', '‐' <= r && r <= '―':
		return '-'
	case r == 'ς':
		return 'σ'
	case '！' <= r && r <= 'ﾟ': // full-width ASCII and half-width katakana; NFKC of other characters would turn x² into x2
		r = []rune(norm.NFKC.String(string(r)))[0]
	}
	return unicode.ToLower(r)
}

// plainPunctuation returns the replacement for a run of punctuation, given the text before and after it.
func plainPunctuation(before []rune, run string, after []rune) string {
	followsWord := isWord(before[max(0, len(before)-wordLetters):])
	switch {
	case len(before) == 0: // keep leading punctuation, as in "-1" or ".NET"
		return run
	case len(after) == 0 && followsWord && !strings.Contains(run, "-"):
		return ""
	case len(after) == 0: // keep meaningful trailing punctuation, as in "n!", "f'" or "anion-"
		return strings.TrimRight(run, " .,:;")
	case run == "'" && followsWord: // drop an apostrophe after a word, as in "Ohm's law"
		return ""
	case run == "'", !followsWord && !isWord(after[:min(len(after), wordLetters)]): // keep punctuation in formulas, as in "x-1"
		return run
	case strings.HasSuffix(run, " -"), strings.HasSuffix(run, " ."): // keep a sign or decimal point, as in "add -1" or "round .5"
		return run[len(run)-2:]
	case !unicode.IsLetter(after[0]) && !unicode.IsDigit(after[0]) && !strings.HasSuffix(run, " "): // keep punctuation that is part of an operator, as in "left!=right"
		return run
	}
	return " "
}

// wordLetters is the minimum length of a word. Shorter runs of letters may be variables.
const wordLetters = 3

// isWord reports whether text is part of a word rather than a variable or a number. text holds at most wordLetters
// characters from one side of some punctuation. It must consist of letters, and must have that full length unless it
// begins with a Han character.
func isWord(text []rune) bool {
	for _, r := range text {
		if !unicode.IsLetter(r) && !unicode.IsMark(r) {
			return false
		}
	}
	// A single Han character can be a word.
	return len(text) == wordLetters || (len(text) > 0 && unicode.Is(unicode.Han, text[0]))
}
