package postgres

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
)

// pgPlan identifies the rows to read: the rows written by the transactions that are in Taken but not in Before. They
// are read in key order.
type pgPlan struct {
	Version int `json:"version"`
	pgIdentity
	Taken  xidSet    `json:"taken"`
	Before *xidSet   `json:"before,omitempty"` // the previous plan's Taken; nil for the first plan
	Xmax   int64     `json:"xmax"`             // xmax of the snapshot
	Rows   int64     `json:"rows"`             // number of rows in this and all earlier plans
	Sum    string    `json:"sum"`              // sum of the key hashes of the rows counted in Rows, to detect changes
	New    int64     `json:"new"`              // number of rows in this plan
	Ranges []pgRange `json:"ranges"`           // sorted by key
	Last   string    `json:"last"`             // greatest key among the new rows
	// Content is like Sum, but adds up the hashes from contentSQL. It is empty if they were not computed.
	Content string `json:"content,omitempty"`
	// RowSecurity is true if row-level security applied.
	RowSecurity bool `json:"row_security,omitempty"`
}

// pgRange is the range of keys from First up to, but excluding, the First of the next range. The last range ends at
// pgPlan.Last.
type pgRange struct {
	First string `json:"first"`
	Rows  int64  `json:"rows"`
}

const pgPlanVersion = 1

var pgSum = regexp.MustCompile(`^-?[0-9]{1,60}$`)

// decodePgPlan decodes and checks a plan. If there is none, it returns nil.
func decodePgPlan(raw json.RawMessage) (*pgPlan, error) {
	if len(raw) == 0 || string(raw) == "null" {
		return nil, nil
	}
	d := json.NewDecoder(bytes.NewReader(raw))
	d.DisallowUnknownFields()
	p := &pgPlan{}
	if err := d.Decode(p); err != nil {
		return nil, errPgPlan // the decoder's error may contain a key
	}
	if _, err := d.Token(); err != io.EOF {
		return nil, errPgPlan
	}
	if p.Version != pgPlanVersion {
		return nil, fmt.Errorf("the plan has version %d, but this binary reads version %d", p.Version, pgPlanVersion)
	}
	return p, p.check()
}

// check returns an error if a plan is not valid.
func (p *pgPlan) check() error {
	if err := p.Taken.check(); err != nil {
		return fmt.Errorf("%w: %w", errPgPlan, err)
	}
	if p.Before != nil {
		if err := p.Before.check(); err != nil {
			return fmt.Errorf("%w: %w", errPgPlan, err)
		}
	}
	if p.Content != "" && !pgSum.MatchString(p.Content) {
		return errPgPlan
	}
	left := p.New
	for _, r := range p.Ranges {
		if r.Rows <= 0 || r.Rows > left {
			return errPgPlan
		}
		left -= r.Rows
	}
	if left != 0 || p.New <= 0 || p.Rows < p.New || p.Xmax < p.Taken.Below || !pgSum.MatchString(p.Sum) || p.Source == "" || p.Key == "" || p.KeyType == "" {
		return errPgPlan
	}
	return nil
}

// rowsSQL returns the SQL condition that is true for the rows of the plan. id is the SQL of a row's
// transaction id.
func (p *pgPlan) rowsSQL(id string) string {
	if p.Before == nil {
		return p.Taken.containsSQL(id)
	}
	return p.Taken.containsSQL(id) + " AND NOT " + p.Before.containsSQL(id)
}
