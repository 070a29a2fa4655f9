package jobfile

import (
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// CheckKeys returns a *SpecError unless each dotted path, such as "train.epochs", is a key of job files. It checks overrides that a
// client has applied, because a removed key leaves no trace in the file. stages are the stages that the file lists.
func CheckKeys(paths []string, stages []GraphNode) error {
	names := make([]string, len(stages))
	for k, stage := range stages {
		names[k] = stage.Name
	}
	d := newDecoder("overrides", nil)
	for _, path := range paths {
		d.checkKey(splitPath(path, names), 0)
	}
	if len(d.faults) > 0 {
		return &SpecError{Faults: d.sortedErrors()}
	}
	return nil
}

// checkKey records an error unless a split path is a key of job files. It accepts any key of a section whose keys users choose,
// and any NAME in stages.NAME.KEY.
func (d *decoder) checkKey(names []string, line int) {
	t := reflect.TypeFor[Spec]()
	for k, name := range names {
		if t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		if t.Kind() == reflect.Map || t.Kind() == reflect.Interface {
			return
		}
		if t == reflect.TypeFor[[]GraphNode]() { // name is the name of a stage
			if k == len(names)-1 {
				d.addError(line, "stages.%s names no key of a stage: write stages.NAME.KEY, such as stages.fit.timeout", name)
			}
			t = t.Elem()
			continue
		}
		section := strings.Join(names[:k], ".")
		if t.Kind() != reflect.Struct {
			d.addError(line, "unknown key %q in %s, which is not a section", name, section)
			return
		}
		field := slices.Index(keysOf(t), name)
		if field < 0 {
			d.addUnknownKey(&yaml.Node{Value: name, Line: line}, t, section)
			return
		}
		t = t.Field(field).Type
	}
}

// removeNode removes the key at a path below mapping n, if it is there. prefix is the dotted path of n, with a final dot.
func removeNode(n *yaml.Node, prefix string, path []string) {
	var kept []*yaml.Node
	for k := 0; k+1 < len(n.Content); k += 2 {
		key, value := n.Content[k], n.Content[k+1]
		if key.Value != path[0] {
			kept = append(kept, key, value)
			continue
		}
		if value.Kind == yaml.AliasNode {
			value = value.Alias
		}
		isShortForm := value.Kind == yaml.ScalarNode && hasShortForm(prefix+strings.Join(path, "."))
		if len(path) == 1 || (len(path) == 2 && isShortForm) {
			continue
		}
		section := *value // a copy, because aliases may refer to the original
		if section.Kind == yaml.MappingNode {
			removeNode(&section, prefix+key.Value+".", path[1:])
		}
		kept = append(kept, key, &section)
	}
	n.Content = kept
}

// hasShortForm reports whether a file may write the value of a key in place of the key's section.
func hasShortForm(path string) bool {
	return path == "schedule.cron" || path == "train.workers.max" || path == "data.columns.correct.column"
}
