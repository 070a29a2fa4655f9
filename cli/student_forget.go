package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
	"cohort/dataplane/support/sleep"
)

func (p *program) studentForgetCommand() *cli.Command {
	flags := clientFlags(
		&cli.StringSliceFlag{Name: "mask-key", Usage: "additional `KEY` that was used to mask student ids and that the coordinators do not have, given as env:NAME, file:PATH or vault:PATH#FIELD"},
		&cli.BoolFlag{Name: "yes", Usage: "do not ask for confirmation"},
		&cli.BoolFlag{Name: "unseen", Usage: "also accept students who have no data yet, and discard any data that arrives for them later"},
		&cli.BoolFlag{Name: "wait", Usage: "wait until the data is erased from every coordinator"})
	c := p.command("forget", "STUDENT...", "permanently erase all data of one or more students", flags, p.forgetStudents)
	c.Description = `STUDENT is the ID that your application uses. The student's answers and features are erased, as
are the files that contain them. Later extractions exclude the student, and models that were
trained on the student's data are retrained. In a terminal, the command first shows what it found
and asks for confirmation. Only admins can erase students. See "cohort docs erasure".`
	return c
}

func (p *program) forgetStudents(c *cli.Context) error {
	q := wire.ForgetStudentsRequest{}
	for _, student := range c.Args().Slice() {
		masked := map[string]string{}
		for _, ref := range c.StringSlice("mask-key") {
			key, err := p.maskKey(ref)
			if err != nil {
				return usagef("--mask-key: %v", err)
			}
			m := mask.New(key)
			masked[m.Fingerprint()] = m.Mask(student)
		}
		q.Students = append(q.Students, wire.StudentToForget{Student: student, Masked: masked})
	}
	api, err := p.client(c)
	if err != nil {
		return err
	}
	if err := p.confirmErasure(c, api, q); err != nil {
		return err
	}
	r, err := api.ForgetStudents(c.Context, q)
	if err != nil {
		return err
	}
	if c.Bool("wait") {
		if r, err = p.awaitErasure(c.Context, api, r.Students); err != nil {
			return err
		}
	}
	if p.format == "json" {
		return p.printJSON(r)
	}
	names := strings.Join(c.Args().Slice(), ", ")
	if c.Bool("wait") && r.MLflowUnsearched {
		p.printf("erased: %s. %s\n", names, remainsText(r))
		return nil
	}
	if c.Bool("wait") {
		p.printf("nothing of %s is left\n", names)
		return nil
	}
	p.printf("forgotten: %s. The data is being erased; run \"cohort student forgotten\" to see the progress.\n", names)
	return nil
}

// confirmErasure returns an error if a student has no data and --unseen is not set, or if the user declines the
// confirmation prompt.
func (p *program) confirmErasure(c *cli.Context, api *client.Client, q wire.ForgetStudentsRequest) error {
	found, err := api.FindStudents(c.Context, q)
	if reply, ok := errors.AsType[*wire.Error](err); ok && reply.Code == wire.CodeNotFound {
		return nil // a leader of the previous release lacks the route
	}
	if err != nil {
		return err
	}
	for _, s := range found.Students {
		if s.Attempts == 0 && len(s.Datasets) == 0 && !s.Forgotten && !c.Bool("unseen") {
			return &exitError{code: exitNotFound, text: fmt.Sprintf(
				"no data was found for student %q; pass --unseen to exclude this ID from future data anyway", s.Student)}
		}
	}
	if c.Bool("yes") || !onTerminal(p.in) || !onTerminal(p.err.w) {
		return nil
	}
	for _, s := range found.Students {
		text := fmt.Sprintf("%s: %d attempts, and answers in %d datasets", s.Student, s.Attempts, len(s.Datasets))
		if s.Forgotten {
			text = s.Student + " has already been erased"
		}
		p.err.printf("%s\n", text)
	}
	if !p.confirm(c.Context, "Erase this data permanently?") {
		return &exitError{code: exitFailed, text: "nothing was erased"}
	}
	return nil
}

// awaitErasure waits until the students' data is gone from every disk.
func (p *program) awaitErasure(ctx context.Context, api *client.Client, students []*wire.ForgottenStudent) (r wire.ForgottenReply, err error) {
	said := ""
	for {
		if r, err = api.Forgotten(ctx); err != nil {
			return r, err
		}
		r.Students = slices.DeleteFunc(r.Students, func(s *wire.ForgottenStudent) bool {
			return !slices.ContainsFunc(students, func(o *wire.ForgottenStudent) bool { return o.ID == s.ID })
		})
		left := slices.ContainsFunc(r.Students, func(s *wire.ForgottenStudent) bool { return s.Erased == 0 })
		if !left && len(r.Disks) == 0 {
			return r, nil
		}
		if text := remainsText(r); text != said && text != "" {
			p.err.printf("%s\n", text)
			said = text
		}
		if !sleep.For(ctx, time.Second) {
			return r, ctx.Err()
		}
	}
}

// remainsText describes what an erasure is still waiting for, or returns "" if nothing remains.
func remainsText(r wire.ForgottenReply) string {
	switch {
	case r.Blocked != "":
		return "erasure is blocked: " + r.Blocked
	case len(r.Waiting) > 0:
		return "waiting for " + strings.Join(r.Waiting, ", ") + ", which started before the erasure, to end"
	case len(r.Disks) > 0:
		return "waiting for the data to be removed from the disks of " + strings.Join(r.Disks, ", ")
	case r.MLflowUnsearched:
		return "MLflow runs will be erased after their journal is restored; MLflow tracking is unavailable until then"
	}
	return ""
}

func (p *program) studentForgottenCommand() *cli.Command {
	c := p.command("forgotten", "", "list erasure requests and their progress", clientFlags(), func(c *cli.Context) error {
		api, err := p.client(c)
		if err != nil {
			return err
		}
		r, err := api.Forgotten(c.Context)
		if err != nil {
			return err
		}
		if p.format == "json" {
			return p.printJSON(r)
		}
		now := time.Now()
		err = printList(p, r.Students, func(s *wire.ForgottenStudent) string { return s.ID }, "RECORD | ASKED | ERASED", func(s *wire.ForgottenStudent) []string {
			erased := "not yet"
			if s.Erased != 0 {
				erased = timeAgo(s.Erased, now)
			}
			return []string{s.ID, timeAgo(s.Requested, now), erased}
		})
		if text := remainsText(r); err == nil && text != "" && !p.quiet {
			p.printf("%s\n", text)
		}
		return err
	})
	c.Description = "The records do not reveal the students' identities."
	return c
}
