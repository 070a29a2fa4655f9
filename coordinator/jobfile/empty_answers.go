package jobfile

import "go.yaml.in/yaml/v3"

// setEmptyIsWrong interprets `wrong: ""` next to `equals`. Stored job files spell out both `right: ""` and `wrong: ""` as defaults,
// so the key has this meaning only without `right`.
func setEmptyIsWrong(root *yaml.Node, c *Correct) {
	has := func(key string) bool {
		node := fieldAt(root, "data", "columns", "correct", key)
		return node != nil && node.Tag != "!!null"
	}
	c.EmptyIsWrong = c.Equals != "" && c.Wrong == "" && has("wrong") && !has("right")
}

// writeEmptyIsWrong adds `wrong: ""` to a data section from which the empty values were removed.
func writeEmptyIsWrong(data *yaml.Node) {
	correct := fieldAt(data, "columns", "correct")
	putNode(correct, []string{"wrong"}, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str"}, 0)
}
