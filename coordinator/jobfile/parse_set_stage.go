package jobfile

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// overrideStage sets or removes the key at a path of the form stages.NAME.KEY. Other stages keep their values, even if they share
// a section with this stage through a YAML anchor.
func (d *decoder) overrideStage(root *yaml.Node, path string, leaf *yaml.Node, line int) {
	stages := fieldAt(root, "stages")
	names := listStageNames(stages)
	parts := splitPath(path, names)
	errorCount := len(d.faults)
	d.checkKey(parts, line)
	if len(d.faults) > errorCount || d.hasMaxErrors() {
		return
	}
	name, keys := parts[1], parts[2:]
	index := slices.Index(names, name)
	switch {
	case len(names) == 0:
		d.addError(line, "unknown stage %q: the job file lists no stages", name)
		return
	case index < 0 || name == "":
		d.addError(line, "unknown stage %q; the job file lists: %s", name, strings.Join(names, ", "))
		return
	}

	stage := copyPath(stages.Content[index], keys)
	stages.Content[index] = stage
	if leaf.Tag == "!!null" {
		removeNode(stage, "stages."+name+".", keys)
		return
	}
	putNode(stage, keys, leaf, line)
}

// splitPath splits a path at its dots, except inside the name of a stage. If several of stageNames fit, the longest wins.
func splitPath(path string, stageNames []string) []string {
	parts := strings.Split(path, ".")
	if parts[0] != "stages" {
		return parts
	}
	longest := ""
	for _, name := range stageNames {
		if len(name) > len(longest) && strings.HasPrefix(path, "stages."+name+".") {
			longest = name
		}
	}
	if longest == "" {
		return parts
	}
	return slices.Replace(parts, 1, 2+strings.Count(longest, "."), longest)
}

// listStageNames returns the name of each entry of the list stages, which may be nil. An entry without a name has the name "".
func listStageNames(stages *yaml.Node) (names []string) {
	if stages == nil || stages.Kind != yaml.SequenceNode {
		return nil
	}
	for _, stage := range stages.Content {
		name := ""
		if n := fieldAt(stage, "name"); n != nil {
			name = followAlias(n).Value
		}
		names = append(names, name)
	}
	return names
}

// copyPath returns a copy of n in which the nodes along a path are copies too, so that no alias sees a change to them.
func copyPath(n *yaml.Node, path []string) *yaml.Node {
	copied := *followAlias(n)
	copied.Content = slices.Clone(copied.Content)
	if copied.Kind != yaml.MappingNode || len(path) == 0 {
		return &copied
	}
	for k := 0; k+1 < len(copied.Content); k += 2 {
		if key := *copied.Content[k]; key.Value == path[0] {
			copied.Content[k] = &key // putNode changes the key's line
			copied.Content[k+1] = copyPath(copied.Content[k+1], path[1:])
		}
	}
	return &copied
}

// followAlias returns the node that n refers to, or n if it is not an alias.
func followAlias(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}
