package session

import "cohort/coordinator/wire"

// PrintDeleted prints that a record was deleted. what is the record's kind.
func (p *Session) PrintDeleted(what string, r wire.SubmitReply) error {
	if p.Format == "json" {
		return p.PrintJSON(r)
	}
	if !p.Quiet {
		p.Printf("%s %s deleted\n", what, r.ID)
	}
	return nil
}

// ModelChanged prints the outcome of a command as JSON, or else prints the formatted message and the note.
func (p *Session) ModelChanged(out wire.Outcome, format string, args ...any) error {
	if p.Format == "json" {
		return p.PrintJSON(out)
	}
	if !p.Quiet {
		p.Printf(format+"\n", args...)
	}
	if out.Note != "" {
		p.Inform("%s", out.Note)
	}
	return nil
}

// PrintChange prints the ID of a changed record, and what was done to it.
func (p *Session) PrintChange(r wire.SubmitReply, did string) error {
	if p.Format == "json" {
		return p.PrintJSON(r)
	}
	if !p.Quiet {
		p.Printf("%s %s\n", r.ID, did)
	}
	return nil
}
