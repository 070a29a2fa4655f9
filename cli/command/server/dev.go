// Package server implements the commands that run nodes: "cohort dev", "cohort coordinator" and "cohort worker".
package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/inprocess"
	"cohort/cli/node"
	"cohort/cli/session"
	"cohort/coordinator/jobfile"
)

type program struct{ *session.Session }

// DefaultDevDir is the default data directory of "cohort dev".
const DefaultDevDir = "cohort-data"

// DevCommand returns the command "cohort dev".
func DevCommand(s *session.Session) *cli.Command { return (&program{s}).devCommand() }

func (p *program) devCommand() *cli.Command {
	flags := append(inprocess.ClusterFlags(),
		&cli.StringFlag{Name: "data-dir", Value: DefaultDevDir, Usage: "store the cluster's data in `DIR`"},
		&cli.StringFlag{Name: "http", Value: "127.0.0.1:7070", Usage: "`HOST:PORT` for the API"},
		&cli.BoolFlag{Name: "insecure", Usage: "allow --http to listen on an address that other machines can reach"},
		untilEOFFlag(),
		&cli.BoolFlag{Name: "temporary", Usage: "store the data in a temporary directory that is removed on exit"},
		&cli.StringFlag{
			Name: "mask-key",
			Usage: "`REFERENCE` to the key that masks student IDs in new jobs, and finds students' histories in datasets " +
				"(default: env:MASK_KEY if that variable is set, otherwise the public key)",
		},
		&cli.StringFlag{
			Name:  "erasure-deadline",
			Usage: "let models that were trained on an erased student remain for up to `DURATION`, such as 21d (default: retrain at once)",
		},
		inprocess.ExecFlag(),
		&cli.StringFlag{Name: "alerts", Usage: "read alert rules and receivers from the alerts section of `FILE`"},
		inprocess.LogFlag("warn"), inprocess.LogFormatFlag(),
	)
	c := p.Command("dev", "", "run a local development cluster in one process", flags, p.dev)
	c.Description = `The cluster runs until you press Ctrl-C. To resume, run the command again with the same data directory.
The workers divide the machine's cores and memory, and the first worker offers its GPUs.`
	return c
}

func (p *program) dev(c *cli.Context) (err error) {
	log, err := inprocess.Logger(p.Session, c)
	if err != nil {
		return err
	}
	node.TightenCollector(c.Context)
	restoreCollector := node.LimitCollector(0)
	defer restoreCollector()
	dir := c.String("data-dir")
	if c.Bool("temporary") {
		if dir, err = os.MkdirTemp("", "cohort-dev-"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	}
	alerts, err := readAlerts(c.String("alerts"))
	if err != nil {
		return err
	}
	ref := p.MaskReference(c.String("mask-key"))
	maskKey, err := p.MaskKey(ref)
	if err != nil {
		return exitcode.Usagef("--mask-key: %v", err)
	}
	deadline, err := node.ParseErasureDeadline(c.String("erasure-deadline"))
	if err != nil {
		return exitcode.Usagef("--erasure-deadline: %v", err)
	}
	cluster, err := node.Start(c.Context, node.Config{
		Alerts: alerts, Workers: c.Int("workers"), DataDir: dir, HTTP: c.String("http"), Insecure: c.Bool("insecure"),
		Kernels: c.String("kernels"), Exec: c.StringSlice("exec"), Version: p.Version, Logger: log, MaskKey: maskKey,
		ErasureDeadline: deadline, MaskReference: ref,
	})
	if err != nil {
		return err
	}
	defer cluster.Close() //nolint:errcheck // the normal path checks the error below
	if err := cluster.Ready(c.Context); err != nil {
		return err
	}
	if p.Format == "json" {
		if err := p.PrintJSON(map[string]any{"addr": cluster.URL(), "data_dir": dir, "workers": c.Int("workers")}); err != nil {
			return err
		}
	}
	p.Inform("cluster with %d workers at %s, data in %s\n", c.Int("workers"), cluster.URL(), dir)
	flag := ""
	if cluster.URL() != session.DefaultAddr {
		flag = " --addr " + cluster.URL()
	}
	p.Inform("  cohort job init --from YOUR_LOG.csv > train.yaml\n  cohort job run%s train.yaml\n  cohort node list%s\n\nPress "+
		"Ctrl-C to stop the cluster. Unfinished jobs resume when you start it again.", flag, flag)
	<-p.untilEOF(c).Done()
	if err := cluster.Close(); err != nil {
		return fmt.Errorf("stop: %w", err)
	}
	return nil
}

func untilEOFFlag() cli.Flag {
	return &cli.BoolFlag{Name: "until-eof", Usage: "exit when standard input closes, for example when the parent process exits"}
}

// untilEOF returns the command's context. With --until-eof, that context is also canceled when standard input closes.
func (p *program) untilEOF(c *cli.Context) context.Context {
	if !c.Bool("until-eof") {
		return c.Context
	}
	ctx, end := context.WithCancel(c.Context)
	go func() {
		defer end()
		_, _ = io.Copy(io.Discard, p.In) // a read error counts as EOF
	}()
	return ctx
}

// readAlerts reads a file that contains only an alerts section. It returns the zero value if path is empty.
func readAlerts(path string) (jobfile.AlertsSpec, error) {
	if path == "" {
		return jobfile.AlertsSpec{}, nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return jobfile.AlertsSpec{}, fmt.Errorf("read --alerts: %w", err)
	}
	return jobfile.ParseAlerts(path, text)
}
