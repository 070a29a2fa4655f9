package docs

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"unicode"
)

// A Match is a section that a search found.
type Match struct {
	Topic   string `json:"topic"` // PAGE or PAGE#ANCHOR, as "cohort docs" accepts it
	Title   string `json:"title"` // the page's title
	Heading string `json:"heading"`
	Excerpt string `json:"excerpt"`

	score float64
}

// Weights of a query term, depending on where it occurs. For comparison, a term in a section's text weighs less than 1,
// however often it occurs.
const (
	headingWeight = 3.5
	titleWeight   = 0.5
	passageWeight = 1   // for a term in the passage that matches best
	phraseFactor  = 1.5 // multiplies the score if the terms occur in the order of the query
)

// indexed is a section together with the search terms of its title, heading and text.
type indexed struct {
	Match
	title, heading, text []string
	passages             []string
}

// Search returns the sections that match a query, best first. It ignores case, punctuation, English function words
// and simple inflections. A section must contain at least half of the query's terms. Rare terms count more than
// common terms, and headings count more than text.
func Search(pages []Page, query string) []Match {
	wanted := termsOf(query)
	sections := index(pages)
	weights := map[string]float64{}
	for _, term := range wanted {
		n := 0
		for _, s := range sections {
			if slices.Contains(s.text, term) {
				n++
			}
		}
		weights[term] = math.Log(1 + float64(len(sections))/float64(n+1))
	}
	var matches []Match
	for _, s := range sections {
		if m := s.match(wanted, weights); m.score > 0 {
			matches = append(matches, m)
		}
	}
	slices.SortStableFunc(matches, func(a, b Match) int { return cmp.Compare(b.score, a.score) })
	return matches
}

func index(pages []Page) (all []indexed) {
	for _, p := range pages {
		for _, s := range p.Sections() {
			topic := p.Name + "#" + s.Anchor
			heading := s.Heading
			if s.Level == 1 {
				topic = p.Name
				heading = heading + " " + p.Name
			}
			_, body, _ := strings.Cut(s.Text, "\n")
			all = append(all, indexed{
				Match: Match{Topic: topic, Title: p.Title, Heading: s.Heading},
				title: termsOf(p.Title + " " + p.Name), heading: termsOf(heading), text: termsOf(heading + " " + plainText(body)),
				passages: passagesOf(body),
			})
		}
	}
	return all
}

// match scores the section. The score is 0 if the section does not match.
func (s indexed) match(wanted []string, weights map[string]float64) Match {
	m := s.Match
	found := 0
	if weightOf(s.text, wanted, weights) == 0 {
		return m
	}
	for _, term := range wanted {
		n := float64(count(s.text, term))
		m.score += weights[term] * n / (n + 0.5 + float64(min(len(s.text), 200))/200) // term frequency with saturation and length normalization, similar to BM25
		if n > 0 || slices.Contains(s.title, term) {
			found++
		}
	}
	if 2*found < len(wanted) {
		return Match{}
	}
	passage, weight := s.bestPassage(wanted, weights)
	m.score += headingWeight*weightOf(s.heading, wanted, weights) + titleWeight*weightOf(s.title, wanted, weights) + passageWeight*weight
	m.score *= math.Pow(float64(found)/float64(len(wanted)), 2)
	if hasPhrase(s.text, wanted) {
		m.score *= phraseFactor
	}
	m.Excerpt = excerpt(passage, wanted)
	return m
}

// bestPassage returns the first passage with the greatest weight.
func (s indexed) bestPassage(wanted []string, weights map[string]float64) (best string, maxWeight float64) {
	for k, passage := range s.passages {
		terms := termsOf(passage)
		weight := weightOf(terms, wanted, weights)
		if hasPhrase(terms, wanted) {
			weight *= phraseFactor
		}
		if k == 0 || weight > maxWeight {
			best = passage
			maxWeight = weight
		}
	}
	return best, maxWeight
}

// weightOf sums the weights of the wanted terms that occur in terms.
func weightOf(terms, wanted []string, weights map[string]float64) (sum float64) {
	for _, term := range wanted {
		if slices.Contains(terms, term) {
			sum += weights[term]
		}
	}
	return sum
}

func count(terms []string, term string) (n int) {
	for _, t := range terms {
		if t == term {
			n++
		}
	}
	return n
}

func hasPhrase(terms, phrase []string) bool {
	return strings.Contains(" "+strings.Join(terms, " ")+" ", " "+strings.Join(phrase, " ")+" ")
}

// passagesOf splits Markdown into paragraphs, list items, table rows and code blocks, each as one line of plain text.
func passagesOf(markdown string) (all []string) {
	open := false
	for line := range strings.Lines(markdown) {
		line = strings.TrimSpace(line)
		switch {
		case strings.HasPrefix(line, "|---") && len(all) > 0:
			all = all[:len(all)-1] // drop the table's header row
		case line == "" || isFence(line):
			open = false
		case open && !strings.HasPrefix(line, "|") && !strings.HasPrefix(line, "- "):
			all[len(all)-1] += " " + line
		default:
			all = append(all, strings.Trim(strings.TrimPrefix(line, "- "), "| "))
			open = true
		}
	}
	for k := range all {
		all[k] = plainText(all[k])
	}
	return all
}

// excerpt shortens a passage to the words around the first wanted term.
func excerpt(passage string, wanted []string) string {
	const length, before = 36, 12 // in words: the excerpt's length, and the context before the term
	words := strings.Fields(passage)
	first := slices.IndexFunc(words, func(word string) bool {
		return slices.ContainsFunc(termsOf(word), func(term string) bool { return slices.Contains(wanted, term) })
	})
	start := max(0, min(first-before, len(words)-length))
	end := min(len(words), start+length)
	text := strings.Join(words[start:end], " ")
	if start > 0 {
		text = "… " + text
	}
	if end < len(words) {
		text += " …"
	}
	return text
}

const functionWords = " a an and are at be by can do does for from how i if in is it my of on or s that the there this to we what when where which why with you "

// termsOf returns the stems of a text's words, without function words.
func termsOf(text string) (terms []string) {
	for word := range strings.FieldsFuncSeq(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
		switch last := len(terms) - 1; {
		case last >= 0 && slices.Contains([]string{"rol back", "back up"}, terms[last]+" "+word): // treats "roll back" as "rollback", and "back up" as "backup"
			terms[last] = map[string]string{"back": "rollback", "up": "backup"}[word]
		case !strings.Contains(functionWords, " "+word+" "):
			terms = append(terms, stem(word))
		}
	}
	return terms
}

// stem reduces the regular forms of an English word to a common prefix: "stopping", "stopped" and "stops" to "stop".
func stem(word string) string {
	if word == "staging" { // a term of the model registry, which must not match the stages of a job
		return word
	}
	const shortest = 3
	cut := func(suffixes ...string) {
		for _, suffix := range suffixes {
			if rest, ok := strings.CutSuffix(word, suffix); ok && len(rest) >= shortest {
				word = rest
				return
			}
		}
	}
	if !strings.HasSuffix(word, "ss") && !strings.HasSuffix(word, "tus") {
		cut("s")
	}
	cut("ing", "ed", "ion", "ment", "e")
	cut("at", "i", "y")
	if n := len(word); n > shortest && word[n-1] == word[n-2] && unicode.IsLetter(rune(word[n-1])) {
		word = word[:n-1]
	}
	return word
}
