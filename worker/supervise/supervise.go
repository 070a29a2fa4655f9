// Package supervise runs a command under a supervisor process, so that the command leaves no
// processes behind.
//
// The worker re-executes its own binary as the supervisor, which starts the command and adopts all
// orphaned descendants. The supervisor terminates every descendant when the command exits, when the
// worker requests it, or when the worker dies for any reason. A program that runs commands must
// call Main when its first argument is Word. The same applies to the TestMain of a test that runs
// commands.
//
// Two kinds of processes can escape. The first is a process that an unrelated process starts on the
// command's behalf, such as a daemon's container. The second is a process that has cleared its
// environment, if the supervisor itself is killed with SIGKILL.
package supervise

import (
	"context"
	"errors"
	"io"
	"time"
)

// Word is the first argument of a process that is to be a supervisor.
const Word = "__exec"

// Asked reports whether a program's arguments, of which the first is its name, say that it is to be
// a supervisor.
func Asked(args []string) bool { return len(args) > 1 && args[1] == Word }

// Mark is the environment variable that contains the folder of a command. Sweep finds by it the
// processes that a killed supervisor has left.
const Mark = "COHORT_EXEC"

// Grace is the time between SIGTERM and SIGKILL.
const Grace = time.Second

// ErrLost says that the supervisor ended without a report.
var ErrLost = errors.New("the command's supervisor was killed")

// Command is a command to run.
type Command struct {
	Path string
	Args []string // the first is the program's name
	Dir  string   // absolute path of the folder to run in
	Env  []string // NAME=VALUE; Mark is added
	// MemoryMB bounds the memory of the command and all its descendants together (Pss, measured ten
	// times a second). A single process can map at most twice as much data. 0 means no bound.
	MemoryMB int
}

// Outcome says how a command ended.
type Outcome struct {
	Exit    int    // exit code; −1 if a signal ended the command
	Signal  int    // number of the signal that ended it; 0: none
	Memory  bool   // it was ended because it used more than MemoryMB
	Stopped bool   // it was ended because ctx of Run ended
	Killed  int    // number of processes that the command had left running
	Stuck   int    // number of processes that SIGKILL did not end in time
	Error   string // why the command could not be started; empty: it was
}

// Run runs c until it ends or ctx ends. In the second case all its processes get SIGTERM, and
// SIGKILL after Grace. When Run returns, none of them runs any more. stdout and stderr are written
// to from two goroutines, which have ended by then. The error is about the supervisor; how the
// command ended is in the Outcome.
func Run(ctx context.Context, c Command, stdout, stderr io.Writer) (Outcome, error) {
	return runCommand(ctx, c, stdout, stderr)
}
