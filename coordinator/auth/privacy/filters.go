package privacy

import (
	"encoding/json"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"cohort/dataplane/mask"
	"cohort/dataplane/phrase"
	"cohort/dataplane/settings"
)

// FilterKey is the key of a job's filters. Their values may identify students in any column, such as an e-mail address.
const FilterKey = "data.filter"

// HideFilterValues returns a value of FilterKey in which each list of values is replaced with mask.Redacted. The argument is any
// value that encodes as a JSON list of filters. Other values are returned unchanged.
func HideFilterValues(value any) any {
	var filters []settings.Filter
	if json.Unmarshal(encodeJSON(value), &filters) != nil || len(filters) == 0 {
		return value
	}
	for k := range filters {
		if len(filters[k].Keep) > 0 {
			filters[k].Keep = []string{mask.Redacted}
		}
		if len(filters[k].Drop) > 0 {
			filters[k].Drop = []string{mask.Redacted}
		}
	}
	return filters
}

// HideInSettings applies HideFilterValues to the settings of an import or an extraction.
func HideInSettings(stageSettings json.RawMessage) json.RawMessage {
	var all map[string]json.RawMessage
	if json.Unmarshal(stageSettings, &all) != nil || all["filter"] == nil {
		return stageSettings
	}
	all["filter"] = encodeJSON(HideFilterValues(all["filter"]))
	return encodeJSON(all)
}

// HideInJobFile returns a job file without the values of its filters, and reports whether it had any. Such a file also loses its
// comments, which may repeat the values. The file need not be valid in this release, but text that is not YAML is hidden entirely.
func HideInJobFile(text string) (shown string, hasFilters bool) {
	mayHaveFilters := strings.Contains(text, "filter") || strings.Contains(text, `\`) // a quoted key may have escapes
	if !mayHaveFilters {
		return text, false
	}
	var document yaml.Node
	if yaml.Unmarshal([]byte(text), &document) != nil {
		return "", true
	}
	lists := findValueLists(&document)
	if len(lists) == 0 {
		return text, false
	}
	for _, list := range lists {
		list.Content = []*yaml.Node{{Kind: yaml.ScalarNode, Value: mask.Redacted}}
	}
	removeComments(&document)
	var out strings.Builder
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	if encoder.Encode(&document) != nil || encoder.Close() != nil {
		return "", true
	}
	return out.String(), true
}

// findValueLists returns the keep and drop lists of a job file's filters, unless they are empty.
func findValueLists(document *yaml.Node) (lists []*yaml.Node) {
	for _, root := range document.Content {
		for _, filter := range valueOf(valueOf(root, "data"), "filter").Content {
			for _, key := range []string{"keep", "drop"} {
				if list := valueOf(filter, key); len(list.Content) > 0 {
					lists = append(lists, list)
				}
			}
		}
	}
	return lists
}

// valueOf returns the value of a mapping's key, or an empty node. It follows aliases.
func valueOf(mapping *yaml.Node, key string) *yaml.Node {
	pairs := resolveAlias(mapping).Content
	for k := 0; k+1 < len(pairs); k += 2 {
		if pairs[k].Value == key {
			return resolveAlias(pairs[k+1])
		}
	}
	return &yaml.Node{}
}

func resolveAlias(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

func removeComments(n *yaml.Node) {
	n.HeadComment = ""
	n.LineComment = ""
	n.FootComment = ""
	for _, child := range n.Content {
		removeComments(child)
	}
}

// fromQuote matches a part of a JSON string that begins with a quotation mark.
const fromQuote = `\\"` + jsonCharacter + `*`

// These patterns match the two warnings in which an import or an extraction quotes the values of a filter.
var (
	unmatchedInJSON   = regexp.MustCompile(phrase.UnmatchedValues.Pattern(fromQuote, ""))
	caseVariantInJSON = regexp.MustCompile(phrase.CaseVariant.Pattern(fromQuote, `(`+fromQuote+`\\")`, jsonCharacter+`*`))
)

// HideFilterWarningsInJSON removes the values of filters from every warning in a JSON document. Operators need the values to
// correct the filter, so the stored results keep them.
func HideFilterWarningsInJSON(document []byte) []byte {
	document = unmatchedInJSON.ReplaceAll(document, []byte(phrase.UnmatchedValues.Format(`\"`+mask.Redacted+`\"`, "")))
	return caseVariantInJSON.ReplaceAll(document, []byte(phrase.CaseVariant.Format("a value", "${1}", "another spelling")))
}
