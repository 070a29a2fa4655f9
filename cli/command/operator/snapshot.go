package operator

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/node"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/ops/backup"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/support/bytesize"
	"cohort/dataplane/support/sleep"
)

const locationHelp = `WHERE is a file, a directory, or an s3://, gs:// or azblob:// bucket URL. Add a trailing slash
to a directory that does not exist yet. Bucket credentials are read from the environment.`

func (p *program) snapshotCommand() *cli.Command {
	return &cli.Command{
		Name: "snapshot", Usage: "back up and restore the cluster", HideHelp: true,
		Subcommands: []*cli.Command{p.snapshotSaveCommand(), p.snapshotListCommand(), p.snapshotInspectCommand(), p.snapshotRestoreCommand(), p.snapshotPruneCommand()},
	}
}

func (p *program) snapshotSaveCommand() *cli.Command {
	c := p.Command("save", "WHERE", "save a snapshot of all acknowledged data", session.ClientFlags(snapshotKeyFlag()), p.saveSnapshot)
	c.Description = locationHelp + `

The cluster stays available during the backup. Saving to a directory or bucket is incremental
and keeps earlier snapshots. Saving to a file overwrites the file. Without --key-file, anyone
who can read the snapshot can read students' answers. For automatic backups, add "backup: {to:
WHERE, every: 24h, key: file:PATH}" to the coordinator configuration file.

If the cluster has lost a blob (a stored file) that it needs, the command saves the remaining
data as an incomplete snapshot and exits with code 1. In that case, an existing FILE.zip is not
overwritten, and the snapshot is saved as FILE.incomplete.zip.`
	return c
}

func (p *program) saveSnapshot(c *cli.Context) error {
	where := c.Args().First()
	if err := checkBackupOwner(where); err != nil {
		return err
	}
	keys, err := fileKeys(c)
	if err != nil {
		return err
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	if len(keys) == 0 {
		p.warnIfEncrypted(c.Context, api)
	}
	began := time.Now()
	s, err := p.saveWhenUnlocked(c.Context, api, where, keys)
	note := api.NoteBackup
	if errors.Is(err, backup.ErrIncomplete) {
		note = api.NoteIncompleteBackup
	} else if err != nil {
		return err
	}
	if s.Beside != "" {
		p.Inform("%s was kept; the snapshot is in %s", where, s.Beside)
		where = s.Beside
	}
	if err := note(c.Context, s.Backup(where)); err != nil {
		p.Inform("the snapshot was saved, but the cluster could not record the backup: %v", err)
	}
	forgotten, err := api.Forgotten(c.Context)
	if err == nil {
		err = backup.SaveForgotten(c.Context, where, keys, forgotten.Students)
	}
	if err != nil {
		return errors.Join(s.Incomplete(), fmt.Errorf("the snapshot was saved, but the list of erased students could not be saved to the same location: %w", err))
	}
	p.warnOfCorruption(s.Manifest)
	switch {
	case p.Format == "json":
		if err := p.PrintJSON(snapshotOf(s.Manifest)); err != nil {
			return err
		}
	case p.Quiet:
		p.Printf("%s\n", s.Name)
	default:
		p.Printf("%s: %s, %s added in %s\n",
			s.Name, bytesize.Format(s.Bytes), bytesize.Format(s.Added), humanize.FormatDuration(time.Since(began)))
		p.printBlobs("missing", s.Missing)
	}
	if err := s.Incomplete(); err != nil {
		return fmt.Errorf("%w. No coordinator has a good copy: repair the blobs from an earlier backup with \"cohort operator verify --from WHERE\", then save a new snapshot", err)
	}
	return nil
}

// warnIfEncrypted warns that the cluster's encryption does not cover a snapshot. A failed request is left to the save to report.
func (p *program) warnIfEncrypted(ctx context.Context, api *client.Client) {
	if checkup, err := api.MachineCheckup(ctx); err == nil && checkup.Encrypted {
		p.Inform("warning: the cluster is encrypted at rest, but this snapshot is not: pass --key-file to encrypt it")
	}
}

// checkBackupOwner refuses a user whose files would lock another user out of the backups in a local directory.
func checkBackupOwner(where string) error {
	for _, dir := range backup.OwnedDirs(where) {
		if err := node.CheckOwner(dir); err != nil {
			return err
		}
	}
	return nil
}

// lockRetryInterval is the retry interval for saving to a locked backup location.
const lockRetryInterval = 10 * time.Second

// saveWhenUnlocked saves a snapshot. It waits while another process is pruning the backup location.
func (p *program) saveWhenUnlocked(ctx context.Context, api *client.Client, where string, keys atrest.Keys) (backup.Saved, error) {
	for {
		s, err := backup.SaveTo(ctx, backup.API{Client: api}, where, keys, p.progress("saved"))
		if !errors.Is(err, backup.ErrLocked) {
			return s, err
		}
		p.Inform("waiting: %v", err)
		if !sleep.For(ctx, lockRetryInterval) {
			return s, err
		}
	}
}

// progressEvery is the minimum interval between progress messages.
const progressEvery = 2 * time.Second

// progress returns a callback that periodically prints the number of files and bytes processed.
func (p *program) progress(verb string) backup.Report {
	var mu sync.Mutex
	last := time.Now()
	return func(files int, bytes int64) {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(last) > progressEvery {
			last = time.Now()
			p.Inform("%s %s files, %s", verb, humanize.GroupDigits(files), bytesize.Format(bytes))
		}
	}
}

func (p *program) warnOfCorruption(m *backup.Manifest) {
	for _, hash := range m.Corrupt {
		if slices.ContainsFunc(m.Missing, func(b wire.LostBlob) bool { return b.Hash == hash }) {
			continue
		}
		p.Inform("blob %s is not in the snapshot because no coordinator has an intact copy", hash)
	}
}

// snapshot is the JSON representation of a snapshot.
type snapshot struct {
	Name string `json:"name"`
	wire.SnapshotPoint
	Bytes   int64           `json:"bytes"`
	Corrupt []string        `json:"damaged,omitempty"`
	Missing []wire.LostBlob `json:"missing,omitempty"` // needed blobs that the snapshot lacks
	Whole   *bool           `json:"whole,omitempty"`   // nil if the snapshot was not verified

	Tokens []snapshotToken `json:"tokens,omitempty"` // the cluster's tokens; set only by "snapshot inspect"
}

// snapshotToken describes a token that existed when a snapshot was taken. Tokens are not restored.
type snapshotToken struct {
	Name string      `json:"name"`
	Role wire.Access `json:"role"`
}

// tokensOf lists the tokens that were valid when a snapshot was taken.
func tokensOf(ctx context.Context, from backup.Reader, m *backup.Manifest) (held []snapshotToken, err error) {
	all, err := backup.Tokens(ctx, from, m)
	for _, t := range all {
		if t.Expires == 0 || t.Expires > m.Taken {
			held = append(held, snapshotToken{t.Name, t.Role})
		}
	}
	return held, err
}

func snapshotOf(m *backup.Manifest) snapshot {
	return snapshot{Name: m.Name, SnapshotPoint: m.SnapshotPoint, Bytes: m.Bytes, Corrupt: m.Corrupt, Missing: m.Missing}
}

func (p *program) snapshotListCommand() *cli.Command {
	const summary = "list the snapshots in a directory or bucket, oldest first"
	c := p.Command("list", "WHERE", summary, []cli.Flag{snapshotKeyFlag()}, func(c *cli.Context) error {
		keys, err := fileKeys(c)
		if err != nil {
			return err
		}
		from, err := backup.Open(c.Context, c.Args().First(), keys)
		if err != nil {
			return err
		}
		defer from.Close() //nolint:errcheck // read only
		names, err := backup.List(c.Context, from)
		if err != nil {
			return err
		}
		var all []snapshot
		var corrupt []error // keep going, because the intact snapshots may be urgently needed
		for _, name := range names {
			m, err := backup.Read(c.Context, from, name)
			if err != nil {
				corrupt = append(corrupt, err)
				continue
			}
			all = append(all, snapshotOf(m))
		}
		idOf := func(s snapshot) string { return s.Name }
		err = session.PrintList(p.Session, all, idOf, "NAME | TAKEN | JOBS | VERSIONS | ATTEMPTS | SIZE | MISSING", func(s snapshot) []string {
			return []string{
				s.Name, humanize.FormatMinute(s.Taken), humanize.GroupDigits(s.Contents.Jobs), humanize.GroupDigits(s.Contents.Versions),
				humanize.GroupDigits(int64(s.Contents.Attempts)), bytesize.Format(s.Bytes), humanize.GroupDigits(len(s.Missing)),
			}
		})
		return errors.Join(append(corrupt, err)...)
	})
	c.Description = locationHelp
	return c
}

func snapshotFlag() cli.Flag {
	return &cli.StringFlag{Name: "snapshot", Usage: "snapshot `NAME`, as shown by \"cohort operator snapshot list\" (default: the newest)"}
}

func (p *program) snapshotInspectCommand() *cli.Command {
	const summary = "show a snapshot's contents and verify its integrity"
	c := p.Command("inspect", "WHERE", summary, []cli.Flag{snapshotFlag(), snapshotKeyFlag()}, func(c *cli.Context) error {
		from, m, err := openSnapshot(c)
		if err != nil {
			return err
		}
		defer from.Close() //nolint:errcheck // read only
		if err := checkDefaultSnapshot(c, from, m); err != nil {
			p.Inform("warning: %v", err)
		}
		corruption := backup.Check(c.Context, from, m, p.progress("read"))
		if errors.Is(corruption, featurelevel.ErrTooOld) {
			return corruption
		}
		var tokens []snapshotToken
		if corruption == nil || errors.Is(corruption, backup.ErrIncomplete) {
			if tokens, err = tokensOf(c.Context, from, m); err != nil {
				corruption = err
			}
		}
		if err := p.showSnapshot(m, tokens, corruption); err != nil {
			return err
		}
		return corruption
	})
	c.Description = locationHelp + `

The command reads the entire snapshot.
Exit codes: 0 the snapshot is intact, 1 it is corrupt, incomplete or too new for this binary,
4 it was not found.`
	return c
}

// openSnapshot opens the backup location in the first argument, and reads the manifest that --snapshot selects.
func openSnapshot(c *cli.Context) (backup.Location, *backup.Manifest, error) {
	where := c.Args().First()
	keys, err := fileKeys(c)
	if err != nil {
		return nil, nil, err
	}
	from, err := backup.Open(c.Context, where, keys)
	if err != nil {
		return nil, nil, err
	}
	m, err := backup.Read(c.Context, from, c.String("snapshot"))
	if err != nil {
		_ = from.Close() // read only
		return nil, nil, fmt.Errorf("%s: %w", backup.LocationName(where), err)
	}
	return from, m, nil
}

// checkDefaultSnapshot returns an error if --snapshot is absent, and its default may be the wrong snapshot.
func checkDefaultSnapshot(c *cli.Context, from backup.Reader, m *backup.Manifest) error {
	if c.String("snapshot") != "" {
		return nil
	}
	return backup.CheckNewest(c.Context, from, m)
}

// showSnapshot prints a snapshot with the result of backup.Check.
func (p *program) showSnapshot(m *backup.Manifest, tokens []snapshotToken, corruption error) error {
	whole := corruption == nil
	if p.Format == "json" {
		s := snapshotOf(m)
		s.Whole = &whole
		s.Tokens = tokens
		return p.PrintJSON(s)
	}
	if p.Quiet {
		p.Printf("%s\n", m.Name)
		return nil
	}
	state := "whole"
	switch {
	case errors.Is(corruption, backup.ErrIncomplete):
		state = "incomplete: lacks " + humanize.Plural(len(m.Missing), "needed blob")
	case !whole:
		state = "damaged"
	case len(m.Corrupt) > 0:
		state = "whole, without " + humanize.Plural(len(m.Corrupt), "corrupt blob") + " that nothing needs"
	}
	n := m.Contents
	err := p.PrintTable("KEY | VALUE", [][]string{
		{"name", m.Name},
		{"taken", humanize.FormatMinute(m.Taken)},
		{"state", state},
		{"cluster", m.Cluster},
		{"release", fmt.Sprintf("%s, feature level %d", humanize.ValueOrDash(m.Version), m.Level)},
		{"jobs", fmt.Sprintf("%s, %s of them open", humanize.GroupDigits(n.Jobs), humanize.GroupDigits(n.OpenJobs))},
		{"schedules", strconv.Itoa(n.Schedules)},
		{"model versions", humanize.GroupDigits(n.Versions)},
		{"deployments", strconv.Itoa(n.Deployments)},
		{"signing keys", strconv.Itoa(n.SigningKeys)},
		{"attempts", humanize.GroupDigits(int64(n.Attempts))},
		{"tokens", strconv.Itoa(len(tokens))},
		{"blobs", humanize.GroupDigits(m.Blobs)},
		{"size", bytesize.Format(m.Bytes)},
	})
	p.printBlobs("missing", m.Missing)
	return err
}

func (p *program) snapshotRestoreCommand() *cli.Command {
	dry := &cli.BoolFlag{Name: "dry-run", Usage: "check the snapshot and the cluster without restoring"}
	list := &cli.StringFlag{Name: "forgotten", Usage: "also erase the students listed in `FILE` (the output of \"cohort student forgotten -o json\"). Students recorded as erased at the backup location are always erased"}
	incomplete := &cli.BoolFlag{Name: "allow-incomplete", Usage: "accept an incomplete snapshot, which lacks blobs that were already lost when it was saved"}
	c := p.Command("restore", "WHERE", "restore a snapshot into an empty cluster",
		session.ClientFlags(snapshotFlag(), snapshotKeyFlag(), list, incomplete, dry), p.restoreSnapshot)
	c.Description = locationHelp + `

The target cluster can have any number of coordinators, but their data directories must be new.
After the restore, unfinished jobs resume from their checkpoints once workers are available, and
deployed models resume serving. Each schedule handles its missed runs according to its catchup
setting. Corrupt snapshots are rejected. Incomplete snapshots require --allow-incomplete.

Without --snapshot, the command exits with code 5 if a newer snapshot needs a missing key, or if
another cluster's snapshot has a higher Raft index than the newest snapshot.`
	return c
}

func (p *program) restoreSnapshot(c *cli.Context) error {
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	from, m, err := openSnapshot(c)
	if err != nil {
		return err
	}
	defer from.Close() //nolint:errcheck // read only
	if err := checkDefaultSnapshot(c, from, m); err != nil {
		return err
	}
	to := backup.API{Client: api}
	if c.Bool("dry-run") {
		if err := to.CheckRestore(c.Context); err != nil {
			return err
		}
		corruption := backup.Check(c.Context, from, m, p.progress("read"))
		if corruption != nil && (!c.Bool("allow-incomplete") || !errors.Is(corruption, backup.ErrIncomplete)) {
			return adviseOnIncomplete(corruption)
		}
		p.Inform("nothing was changed: the cluster is empty, and the snapshot can be restored")
		return p.showSnapshot(m, nil, corruption)
	}
	forgotten, err := readForgottenFile(c.String("forgotten"))
	if err != nil {
		return err
	}
	restore := backup.Restore
	if c.Bool("allow-incomplete") {
		restore = backup.RestoreIncomplete
	}
	r, err := restore(c.Context, from, m, forgotten, to, p.progress("restored"))
	if err != nil {
		return adviseOnIncomplete(err)
	}
	if err := m.Incomplete(); err != nil {
		p.Inform("%v. Repair from an earlier backup with \"cohort operator verify --from WHERE\"", err)
	}
	p.warnOfCorruption(m)
	if !c.IsSet("forgotten") {
		p.Inform("if a student was erased after the last write to this backup location, repeat that erasure (cohort docs erasure)")
	}
	if tokens, err := tokensOf(c.Context, from, m); err == nil && len(tokens) > 0 {
		p.Inform("%s not restored: create replacements with \"cohort token create\"; \"cohort "+
			"operator snapshot inspect WHERE --snapshot %s -o json\" lists the old tokens",
			humanize.Plural(len(tokens), "token"), m.Name)
	}
	if p.Format == "json" {
		return p.PrintJSON(r)
	}
	if !p.Quiet {
		n := r.Contents
		p.Printf("restored as of %s: %s, %s, %s, %s\n", humanize.FormatMinute(m.Taken),
			humanize.Plural(n.Jobs, "job"), humanize.Plural(n.Schedules, "schedule"), humanize.Plural(n.Versions, "model version"),
			humanize.Plural(int(n.Attempts), "attempt"))
	}
	return nil
}

// adviseOnIncomplete adds a hint to the error for an incomplete snapshot. It returns other errors unchanged.
func adviseOnIncomplete(err error) error {
	if errors.Is(err, backup.ErrIncomplete) {
		return fmt.Errorf("%w. Choose another snapshot with --snapshot NAME, or accept this one with --allow-incomplete", err)
	}
	return err
}

// readForgottenFile reads a list of erased students. It returns nil if path is empty.
func readForgottenFile(path string) ([]wire.ForgottenStudent, error) {
	if path == "" {
		return nil, nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, exitcode.Usagef("--forgotten: %v", err)
	}
	var list struct{ Students []wire.ForgottenStudent }
	if err := json.Unmarshal(text, &list); err != nil {
		return nil, exitcode.Usagef("--forgotten %s: want the output of \"cohort student forgotten -o json\": %v", path, err)
	}
	return list.Students, nil
}
