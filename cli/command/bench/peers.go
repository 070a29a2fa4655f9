package bench

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/urfave/cli/v2"

	"cohort/bench"
	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/samplelog"
	"cohort/cli/session"
	"cohort/coordinator/jobfile"
	"cohort/dkt/simulate"
)

func (p *program) benchPeersCommand() *cli.Command {
	flags := []cli.Flag{
		kindFlag(),
		&cli.StringFlag{Name: "programs", Value: "bench/peers", Usage: "`DIR` that contains the Python scripts and the compiled onednn program"},
		&cli.StringFlag{Name: "python", Value: "python3", Usage: "`PROGRAM` to use as the Python interpreter; it must have PyTorch installed"},
		&cli.IntFlag{Name: "hidden", Value: 200, Usage: "hidden `SIZE` of the LSTM"},
		&cli.IntFlag{Name: "count", Value: 5, Usage: "run `N` rounds; each implementation runs once per round"},
		session.NewListFlag("batch", "64", "comma-separated batch `SIZES`, in sequences; for rekt, the default is 32,1280"),
		&cli.IntFlag{Name: "threads", Value: runtime.GOMAXPROCS(0), Usage: "use `N` threads for each implementation"},
	}
	flags = append(flags, logFlags("instead of simulated students, use")...)
	flags = append(flags, gpuFlags()...)
	flags = append(flags, &cli.BoolFlag{Name: "rehearse", Usage: "run the comparison of --gpu with PyTorch on the CPU, to check its losses"})
	c := p.benchSubcommand("peers", "compare training speed with PyTorch and oneDNN", flags, p.benchPeers)
	c.Description = `Every implementation starts from the same weights and trains on the same batches, and the losses
must agree. Run "make bench-peers" to install and compile the other implementations. An
implementation that cannot start is skipped. With --bf16, PyTorch uses autocast, and oneDNN uses fp32.

For dkt, the benchmark times the forward and backward pass of a dense batch (64 sequences of
200 steps), and a full epoch with data loading, the optimizer and validation.

For rekt, it times the training steps of an epoch on the CPU, with dropout and the optimizer. The
sequences have no timestamps, and are repeated if a log has too few. Before the timing, eight
steps without dropout must give the same losses and weights. PyTorch prepares its batches outside
the timing, and uses fewer threads if that is faster. This comparison needs only PyTorch and NumPy.

With --gpu, it times whole steps with the optimizer in an uninterrupted run, and for dkt also an
epoch with validation. Both sides start with their data in memory. Tuned PyTorch keeps the data on
the GPU, and replays CUDA graphs in several precisions; their capture is not timed. With --bf16,
cohort runs in both fp32 and bf16. An implementation that fails loses only its own rows.

Prints a table. If the output is not a terminal, or with -o lines, one line per repetition in Go's
benchmark format comes first. To compare the import with DuckDB, see "cohort bench job".`
	return c
}

func (p *program) benchPeers(c *cli.Context) error {
	if c.Int("count") < 1 || c.Int("threads") < 1 || c.Int("hidden") < 1 {
		return exitcode.Usagef("--count, --threads and --hidden must be at least 1")
	}
	kind := c.String("kind")
	if kind != jobfile.DKT && kind != jobfile.ReKT {
		return exitcode.Usagef("--kind %q is unknown, want dkt or rekt", kind)
	}
	if c.Bool("gpu") || c.Bool("rehearse") {
		return p.benchGPUPeers(c)
	}
	var race peerRace
	var skipped []error
	var err error
	if kind == jobfile.ReKT {
		race, err = p.newReKTRace(c)
	} else {
		race, err = p.newDKTRace(c, func(reason error) {
			p.Inform("warning: skipping a peer: %v", reason)
			skipped = append(skipped, reason)
		})
	}
	if err != nil {
		return err
	}
	if p.Format == "table" {
		p.Inform("running %s", humanize.Plural(c.Int("count"), "round"))
	}
	machine, all, err := race.Run(c.Context, c.Int("count"), p.benchLines())
	if err != nil {
		return errors.Join(err, c.Err())
	}
	if p.Format == "json" {
		return p.PrintJSON(map[string]any{"machine": machine, "races": all})
	}
	return p.printPeers(peersCaption(c, race), machine, c.Int("count"), all, skipped)
}

// peerRace compares cohort with other implementations of one kind of model.
type peerRace interface {
	Run(ctx context.Context, count int, lines io.Writer) (bench.Machine, []bench.Versus, error)
}

func (p *program) newDKTRace(c *cli.Context, onSkip func(error)) (*bench.Race, error) {
	batches, err := sizesOf(c, "batch")
	if err != nil {
		return nil, err
	}
	if len(batches) > 1 {
		return nil, exitcode.Usagef("--batch %s: for dkt, several sizes require --gpu", c.String("batch"))
	}
	race, err := p.loadDKTRace(c)
	if err != nil {
		return nil, err
	}
	race.Epoch.Config.Batch = batches[0]
	race.OnSkip = onSkip
	return race, nil
}

// loadDKTRace returns a race on the log of --events, or on simulated students.
func (p *program) loadDKTRace(c *cli.Context) (*bench.Race, error) {
	l, err := p.importBenchLog(c)
	if err != nil {
		return nil, err
	}
	if l.Events == "" {
		dir, err := os.MkdirTemp("", "cohort-race-")
		if err != nil {
			return nil, err
		}
		defer os.RemoveAll(dir) //nolint:errcheck // temporary; NewRace keeps the log in memory
		l.Events = filepath.Join(dir, "events.csv")
		if _, err := samplelog.SimulateFile(c.Context, l.Events, simulate.DefaultConfig()); err != nil {
			return nil, err
		}
	}
	peers := bench.Peers(c.String("programs"), c.String("python"), deviceOf(c))
	return bench.NewRace(c.Context, l, c.Int("hidden"), deviceOf(c), peers)
}

func (p *program) newReKTRace(c *cli.Context) (*bench.ReKTRace, error) {
	const (
		defaultHidden          = 32
		smallBatch, largeBatch = 32, 1280 // the default batch sizes of jobs on small and large logs
	)
	if c.IsSet("bf16") {
		return nil, exitcode.Usagef("--bf16 requires --kind dkt")
	}
	hidden := defaultHidden
	if c.IsSet("hidden") {
		hidden = c.Int("hidden")
	}
	batches := []int{smallBatch, largeBatch}
	if c.IsSet("batch") {
		var err error
		if batches, err = sizesOf(c, "batch"); err != nil {
			return nil, err
		}
	}
	if largest := slices.Max(batches); largest > largeBatch {
		return nil, exitcode.Usagef("--batch is %d; for rekt, it must be between 1 and %d", largest, largeBatch)
	}
	load, err := p.rektRaceLoad(c, hidden)
	if err != nil {
		return nil, err
	}
	return &bench.ReKTRace{
		Load:    load,
		Batches: batches,
		Threads: c.Int("threads"),
		Peer:    bench.ReKTPeer(c.String("programs"), c.String("python")),
	}, nil
}

// rektRaceLoad returns the sequences of the log of --events, or simulated sequences.
func (p *program) rektRaceLoad(c *cli.Context, hidden int) (bench.Load, error) {
	log, err := p.importBenchLog(c)
	switch {
	case err != nil:
		return bench.Load{}, err
	case log.Events != "":
		return bench.NewReKTLogLoad(c.Context, log, hidden)
	case c.IsSet("split") || c.IsSet("fold"):
		return bench.Load{}, exitcode.Usagef("--split and --fold divide the students of an event log: pass --events FILE")
	}
	return bench.Ragged(hidden).ReKT(rektItems), nil
}
