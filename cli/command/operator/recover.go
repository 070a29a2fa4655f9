package operator

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/inprocess"
	"cohort/cli/node"
	"cohort/cli/session"
	"cohort/coordinator/wire"
)

func (p *program) recoverCommand() *cli.Command {
	flags := []cli.Flag{
		&cli.StringFlag{Name: "data-dir", Usage: "data `DIR` of the surviving coordinator (required)"},
		&cli.StringFlag{Name: "id", Usage: "`ID` of the surviving coordinator, if its data directory does not record the ID"},
		&cli.StringFlag{Name: "key-file", Usage: "`FILE` with the encryption key, if the coordinator uses at_rest"},
		&cli.StringFlag{Name: "forgotten", Usage: "also erase the students listed in `FILE` (the output of \"cohort student forgotten -o json\"), because lost writes may include erasures"},
		&cli.BoolFlag{Name: "yes", Usage: "do not ask for confirmation"},
		inprocess.LogFlag("error"),
	}
	c := p.Command("recover", "", "recover the cluster from one coordinator after a permanent loss of quorum, or from corrupt Raft data",
		flags, p.recover)
	c.Description = `Stop the surviving coordinator first, and run the command as the user who owns its data
directory. The command shows what the directory contains and what may be missing, and asks for
confirmation. Afterwards, start the coordinator with its existing configuration file. Add new
coordinators with empty data directories, and set "join: [HOST:PORT]" to the survivor's HTTP
address. The data directories of the lost coordinators cannot be used again.

If the Raft log or a Raft snapshot is corrupt or has unreadable blocks, the command recovers
every write that still verifies. It keeps a copy of the corrupt files in the data directory,
under set-aside. The copy is encrypted if the files were, and the next erasure of a student
deletes it.

Do not use this command if the other coordinators are only temporarily down.`
	return c
}

// recoveryOutput describes a planned or completed recovery.
type recoveryOutput struct {
	ID        string                `json:"id"`
	Lost      []string              `json:"lost_coordinators"`
	Index     uint64                `json:"index"`
	Written   int64                 `json:"last_write_ms,omitempty"`
	Contents  wire.SnapshotContents `json:"contents"`
	Missing   []string              `json:"missing"`
	Recovered bool                  `json:"recovered"`

	// The following fields are set only if the Raft data is corrupt.
	Corruption  string       `json:"corruption,omitempty"`
	LostEntries []entryRange `json:"lost_entries,omitempty"`
	Unverified  string       `json:"unverified_snapshot,omitempty"`
	LosesCA     bool         `json:"lost_ca,omitempty"`
	Copy        string       `json:"copy,omitempty"` // directory with the corrupt files
}

// entryRange is a range of Raft log indexes. Both bounds are inclusive.
type entryRange struct {
	First uint64 `json:"first"`
	Last  uint64 `json:"last"`
}

func describeRecovery(r *node.Recovery) recoveryOutput {
	found := recoveryOutput{
		ID: r.ID, Lost: append([]string{}, r.Lost...), Index: r.Index, Contents: r.Holds, Missing: append([]string{}, r.Missing...),
		Unverified: r.Unverified, LosesCA: r.LosesCA,
	}
	if !r.Written.IsZero() {
		found.Written = r.Written.UnixMilli()
	}
	if r.Corruption != nil {
		found.Corruption = r.Corruption.Error()
	}
	for _, gap := range r.Gaps {
		found.LostEntries = append(found.LostEntries, entryRange(gap))
	}
	return found
}

func (p *program) recover(c *cli.Context) (err error) {
	dir := c.String("data-dir")
	if dir == "" {
		return exitcode.Usagef("--data-dir is required: specify the data directory of the surviving coordinator")
	}
	if _, err := os.Stat(dir); err != nil { // check first, because taking the lock would create the directory
		return fmt.Errorf("--data-dir: %w", err)
	}
	log, err := inprocess.Logger(p.Session, c)
	if err != nil {
		return err
	}
	forgotten, err := readForgottenFile(c.String("forgotten"))
	if err != nil {
		return err
	}
	r, err := node.PlanRecovery(c.Context, dir, c.String("id"), secretFile(c), log)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	if err := r.Forget(forgotten); err != nil {
		return exitcode.Usagef("--forgotten: %v", err)
	}
	found := describeRecovery(r)
	p.explainRecovery(found)
	if !c.Bool("yes") {
		if !session.OnTerminal(p.In) {
			return exitcode.Usagef("nothing was changed: pass --yes to recover without confirmation")
		}
		if !p.Confirm(c.Context, fmt.Sprintf("Recover the cluster with %s as its only coordinator?", r.ID)) {
			return &exitcode.Error{Code: exitcode.Failed, Text: "nothing was changed"}
		}
	}
	if err := r.Run(); err != nil {
		return err
	}
	found.Recovered = true
	found.Copy = r.Copy
	if r.Copy != "" {
		p.Inform("a copy of the corrupt files is in %s until the next erasure of a student", r.Copy)
	}
	if p.Format == "json" {
		return p.PrintJSON(found)
	}
	next := "start it, and then join new coordinators to it"
	if r.Corruption != nil && len(r.Lost) == 0 {
		next = "start it"
	}
	if !p.Quiet {
		p.Printf("%s is now a single-coordinator cluster: %s\n", r.ID, next)
	}
	return nil
}

// explainRecovery prints what the surviving coordinator holds, and what may be lost.
func (p *program) explainRecovery(r recoveryOutput) {
	n := r.Contents
	p.Inform("%s holds %s, %s, %s, %s", r.ID,
		humanize.Plural(n.Jobs, "job"), humanize.Plural(n.Schedules, "schedule"), humanize.Plural(n.Versions, "model version"),
		humanize.Plural(int(n.Attempts), "attempt"))
	last := "its last write"
	if r.Written != 0 {
		last += ", of " + time.UnixMilli(r.Written).UTC().Format("2006-01-02 15:04:05Z")
	}
	if r.Corruption != "" {
		p.explainCorruption(r, last)
	}
	if len(r.Lost) > 0 {
		p.Inform("writes acknowledged after %s are lost if they were stored only on %s; the same applies to job logs",
			last, strings.Join(r.Lost, " and "))
	}
	for _, what := range r.Missing {
		p.Inform("missing or corrupt: %s", what)
	}
}

// explainCorruption prints what the corruption may have destroyed. last describes the last write that was recovered.
func (p *program) explainCorruption(r recoveryOutput, last string) {
	p.Inform("%s", r.Corruption)
	if r.Unverified != "" {
		p.Inform("the Raft snapshot %s is complete, but its checksum is lost", r.Unverified)
	}
	for _, gap := range r.LostEntries {
		p.Inform("lost: %s at Raft log index %d, and any later writes that depend on the lost data",
			humanize.Plural(int(gap.Last-gap.First+1), "record"), gap.First)
	}
	if r.Index == 0 {
		p.Inform("lost: all writes, because neither a Raft snapshot nor a log entry is intact")
	} else {
		p.Inform("may be lost: writes acknowledged after %s; job logs are not recovered", last)
	}
	if r.LosesCA {
		p.Inform("lost: the certificate authority and all tokens; log in with the new admin.token, and join the workers again")
	}
	p.Inform("lost writes may include erasures and token revocations: repeat them, or pass the erasures with --forgotten")
	p.Inform("if a backup has more data, restore it into a new data directory instead: see \"cohort docs backup\"")
}
