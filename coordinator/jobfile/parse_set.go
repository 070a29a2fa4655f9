package jobfile

import (
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"
)

// applyOverrides applies each "key=value" in d.set to the mapping root. A key is a dotted path, and a value is YAML.
// The value null removes the key. A path addresses an entry of stages by its name, as in stages.fit.timeout.
func (d *decoder) applyOverrides(root *yaml.Node) {
	for k, s := range d.set {
		line := -k - 1
		path, value, ok := strings.Cut(s, "=")
		if !ok || path == "" {
			d.addError(line, "expected key=value, such as train.epochs=2")
			continue
		}
		leaf, err := parseOverride(path, value)
		if err != nil {
			d.addError(line, "value is not YAML: %s", strings.ReplaceAll(err.Error(), "\n", " "))
			continue
		}
		setLines(leaf, line, 0)
		switch {
		case strings.HasPrefix(path, "stages."):
			d.overrideStage(root, path, leaf, line)
		case leaf.Tag == "!!null":
			d.checkKey(strings.Split(path, "."), line)
			removeNode(root, "", strings.Split(path, "."))
		default:
			putNode(root, strings.Split(path, "."), leaf, line)
		}
	}
}

// parseOverride parses the value of an override as YAML. It takes the value as plain text if YAML would discard some of it,
// because nobody writes a comment, an anchor or an empty block on a command line. Ordinary text that is not YAML, such as
// "*/15 * * * *" or "@weekly", is plain text too.
func parseOverride(path, value string) (*yaml.Node, error) {
	text := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: value}
	if isPunctuation(value) && (value != "~" || strings.HasSuffix(path, "separator")) { // elsewhere, ~ is null
		return text, nil
	}
	var doc yaml.Node
	err := yaml.Unmarshal([]byte(value), &doc)
	if err != nil && beginsStructure(value) {
		return nil, err //nolint:wrapcheck // the caller names the override
	}
	if err != nil || len(doc.Content) != 1 {
		return text, nil //nolint:nilerr // text that is not YAML is plain text
	}
	leaf := doc.Content[0]
	isQuoted := leaf.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0
	if leaf.Kind == yaml.ScalarNode && !isQuoted && (leaf.Value == "" || leaf.LineComment != "") {
		return text, nil
	}
	return leaf, nil
}

// isPunctuation reports whether a value has no letter or digit, and does not begin a quoted text, a list or a mapping.
func isPunctuation(value string) bool {
	hasWord := strings.ContainsFunc(value, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) })
	return !hasWord && !beginsStructure(value)
}

// beginsStructure reports whether a value begins a quoted text, a list or a mapping.
func beginsStructure(value string) bool {
	return strings.IndexAny(strings.TrimSpace(value), `"'[{`) == 0
}

// setLines sets the line number of n and of its descendants, down to a depth of 100, so that errors point to the
// override.
func setLines(n *yaml.Node, line, depth int) {
	n.Line = line
	if depth > 100 {
		return
	}
	for _, c := range n.Content {
		setLines(c, line, depth+1)
	}
}

// putNode sets the value at a path below mapping n and adds missing sections. It replaces a
// section that is not a mapping.
func putNode(n *yaml.Node, path []string, leaf *yaml.Node, line int) {
	for len(path) > 0 {
		next := leaf
		if len(path) > 1 {
			next = &yaml.Node{Kind: yaml.MappingNode, Tag: "!!map", Line: line}
		}
		k := 0
		for k+1 < len(n.Content) && n.Content[k].Value != path[0] {
			k += 2
		}
		switch {
		case k+1 >= len(n.Content):
			key := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: path[0], Line: line}
			n.Content = append(n.Content, key, next)
		case len(path) == 1 || n.Content[k+1].Kind != yaml.MappingNode:
			n.Content[k].Line = line
			n.Content[k+1] = next
		default:
			next = n.Content[k+1]
		}
		n = next
		path = path[1:]
	}
}
