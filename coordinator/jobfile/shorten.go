package jobfile

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// maxShorteningBytes limits the text that Shorten parses and writes in total, because it parses the file again for each key.
const maxShorteningBytes = 2 << 20

// Shorten returns a stored job file without its empty and default settings. Defaults depend on other settings, so it removes
// a key only if the file still parses to the same job. A very large file may keep some defaults, and an invalid file is
// returned unchanged.
func Shorten(text string) string {
	canonical, err := canonicalText(text)
	if err != nil {
		return text
	}
	s := shortener{text: text, canonical: canonical}
	if err := yaml.Unmarshal([]byte(text), &s.document); err != nil {
		return text
	}
	// Removing a key can make an earlier key redundant.
	for previous := ""; previous != s.text; {
		previous = s.text
		s.shortenNodes(s.document.Content)
	}
	return s.text
}

// canonicalText returns the same text for all files of the same job.
func canonicalText(text string) (string, error) {
	spec, err := ParseStored("job file", text)
	if err != nil {
		return "", err
	}
	return spec.Text()
}

type shortener struct {
	document    yaml.Node
	text        string // the shortest equivalent file so far
	canonical   string
	parsedBytes int
}

func (s *shortener) isExhausted() bool { return s.parsedBytes > maxShorteningBytes }

// shortenNodes removes the redundant keys in and below sibling nodes, such as the entries of the list of stages.
func (s *shortener) shortenNodes(siblings []*yaml.Node) {
	for _, node := range siblings {
		if node.Kind != yaml.MappingNode {
			s.shortenNodes(node.Content)
			continue
		}
		for pair := range slices.Chunk(slices.Clone(node.Content), 2) {
			key := pair[0].Value
			// Most defaults are the same in all stages, and one parse then suffices.
			isRemovedFromAll := len(siblings) > 1 && s.removeKey(key, siblings...)
			if !isRemovedFromAll && !s.removeKey(key, node) {
				s.shortenNodes(pair[1:])
			}
		}
	}
}

// removeKey removes a key from mappings, unless that changes the job. It reports whether it has removed the key.
func (s *shortener) removeKey(key string, mappings ...*yaml.Node) bool {
	if s.isExhausted() {
		return false
	}
	saved := make([][]*yaml.Node, len(mappings))
	for k, mapping := range mappings {
		saved[k] = mapping.Content
		if value := slices.Index(mapping.Content, fieldAt(mapping, key)); value > 0 {
			mapping.Content = slices.Concat(mapping.Content[:value-1], mapping.Content[value+1:])
		}
	}
	if s.acceptDocument() {
		return true
	}
	for k, mapping := range mappings {
		mapping.Content = saved[k]
	}
	return false
}

// acceptDocument makes the document the result if it still describes the same job, and reports whether it does.
func (s *shortener) acceptDocument() bool {
	s.parsedBytes += len(s.text) + len(s.canonical)
	var text strings.Builder
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	if encoder.Encode(&s.document) != nil || encoder.Close() != nil {
		return false
	}
	canonical, err := canonicalText(text.String())
	if err != nil || canonical != s.canonical {
		return false
	}
	s.text = text.String()
	return true
}
