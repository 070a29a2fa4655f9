// Package scheduler defines the Decision that its subpackages return, and that package leader proposes.
package scheduler

import "cohort/coordinator/wire"

// Decision is a command for the leader to propose. Body is the command's type in package wire.
type Decision struct {
	Number wire.Number
	Body   any
}
