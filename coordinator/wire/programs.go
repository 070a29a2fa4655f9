package wire

import (
	"path"
	"slices"
)

// MayAllow reports whether a worker's registration allows a program, which is a name or a path. The worker checks each command
// again, because only the worker can search its PATH.
func (n *Node) MayAllow(program string) bool {
	if !n.Exec || len(n.Programs) == 0 {
		return n.Exec
	}
	if path.IsAbs(program) {
		program = path.Clean(program)
	}
	return slices.ContainsFunc(n.Programs, func(entry string) bool {
		matches, _ := path.Match(entry, program) // the path of an allowed name need not be a valid pattern
		return matches || entry == program
	})
}
