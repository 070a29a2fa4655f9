package jobfile

import (
	"strconv"

	"cohort/dataplane/table/value"

	"go.yaml.in/yaml/v3"
)

// maxFold is above the numbers of all folds.
const maxFold = 1 << 33

// numberFolds replaces the names of folds in split.test and split.valid by their numbers.
func numberFolds(root *yaml.Node) {
	if file := fieldAt(root, "split", "file"); file == nil || file.Value == "" {
		return
	}
	for _, key := range []string{"test", "valid"} {
		if node := fieldAt(root, "split", key); node != nil && node.Kind == yaml.ScalarNode && node.Tag == "!!str" {
			node.Value, node.Tag, node.Style = strconv.Itoa(value.Fold(node.Value)), "!!int", 0
		}
	}
}
