package alert

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"cohort/dataplane/phrase"
)

// summarizeWrongKeys replaces the problems of each model's items by one problem that lists the items. It keeps all other
// problems. sorted must be sorted by key.
func summarizeWrongKeys(sorted []problem) (summarized []problem) {
	var items []string
	for k, f := range sorted {
		if f.item == "" {
			summarized = append(summarized, f)
			continue
		}
		items = append(items, f.item)
		model := f.labels["model"]
		if k+1 == len(sorted) || sorted[k+1].labels["model"] != model {
			summarized = append(summarized, problem{text: describeWrongKeys(model, items), todo: adviseOnWrongKeys(model, items)})
			items = nil
		}
	}
	return summarized
}

// describeWrongKeys counts the items of a model, and names the first few.
func describeWrongKeys(model string, items []string) string {
	if len(items) == 1 {
		return phrase.WrongKey.Format(shortenLine(items[0]), model)
	}
	var names []string
	for _, item := range items[:min(maxDescribed, len(items))] {
		names = append(names, shortenLine(item))
	}
	list := strings.Join(names, ", ")
	if more := len(items) - len(names); more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return phrase.WrongKeys.Format(len(items), model) + ": " + list
}

// plainItem matches the item names that are safe to paste into a shell. Clients choose the names of live items.
var plainItem = regexp.MustCompile(`^\w[\w.:/-]{0,63}$`)

// adviseOnWrongKeys says where the evidence is, and how to resolve a finding.
func adviseOnWrongKeys(model string, items []string) string {
	item := "ITEM"
	if len(items) == 1 && plainItem.MatchString(items[0]) {
		item = items[0]
	}
	return fmt.Sprintf("The check counts only each student's first answer to a question. "+
		"See the evidence on the web UI's Questions screen (#/items?model=%s), or with \"cohort model items %s\". "+
		"If a key was wrong, correct it and run \"cohort model resolve %[2]s %[3]s --wrong-key\". "+
		"Otherwise run \"cohort model resolve %[2]s %[3]s --sound\"", url.QueryEscape(model), model, item)
}
