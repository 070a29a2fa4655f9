package jobfile

import (
	"strconv"

	"go.yaml.in/yaml/v3"

	"cohort/dataplane/table/value"
)

// maxFold is an upper bound on fold numbers.
const maxFold = 1 << 33

// numberFolds replaces fold names in split.test and split.valid with their fold numbers.
func numberFolds(root *yaml.Node) {
	if file := fieldAt(root, "split", "file"); file == nil || file.Value == "" {
		return
	}
	for _, key := range []string{"test", "valid"} {
		if node := fieldAt(root, "split", key); node != nil && node.Kind == yaml.ScalarNode && node.Tag == "!!str" {
			node.Value = strconv.Itoa(value.Fold(node.Value))
			node.Tag = "!!int"
			node.Style = 0
		}
	}
}
