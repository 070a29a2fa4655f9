package wire

import (
	"fmt"
	"strings"
)

// CheckMigration returns an error if data of an outdated level cannot be raised to the level next yet. The error names the
// voters that the migration waits for.
//
// A running voter without that level blocks the migration, because it would exit. A voter that is down does not, because it
// may be gone for good, and the cluster does nothing else until then. Most voters must still have reported the level, because
// gossip may not know yet that the others are running.
func CheckMigration(level, next int, all []Coordinator) error {
	var old, silent []string
	ready := 0
	for _, c := range all {
		switch {
		case !c.Voter:
		case c.Level >= next:
			ready++
		case c.Alive:
			old = append(old, fmt.Sprintf("coordinator %s, which supports only level %d", c.ID, c.Level))
		default:
			silent = append(silent, "coordinator "+c.ID)
		}
	}
	var waitsFor string
	switch {
	case len(old) > 0:
		waitsFor = strings.Join(old, ", and for ") + ": stop every old coordinator, and start it with this release"
	case ready <= len(silent):
		waitsFor = strings.Join(silent, " or ") + " to report its level: check that it runs, and that its gossip port is reachable"
	default:
		return nil
	}
	return &Error{Code: CodeNoLeader, Message: fmt.Sprintf(
		"the cluster's data must be migrated from feature level %d to %d, which waits for %s", level, next, waitsFor)}
}
