package quality

import (
	"encoding/json"
	"errors"
	"fmt"

	"cohort/dataplane"
)

// Profile summarizes a dataset for comparison with later datasets. It has counts and samples of students. It names no
// student: a sample has only eight bytes of a hash of each masked ID.
type Profile struct {
	Version  int     `json:"version"`
	At       int64   `json:"at"`    // the run's time, in Unix milliseconds
	Clock    bool    `json:"clock"` // event times are real dates
	First    int64   `json:"first"` // First and Last are event times in microseconds
	Last     int64   `json:"last"`
	Events   int64   `json:"events"`
	Students int64   `json:"students"`
	Right    int64   `json:"right"`
	Skills   []Skill `json:"skills"` // in shortlex order
	Whole    Sample  `json:"whole"`  // students with their whole histories
	Recent   Sample  `json:"recent"` // per-day counts of the students who were active in the last recentDays days; empty unless Clock is set
	// LastScaled is the newest timestamp that had a wrong unit, in microseconds. The dataset lacks such events, so only
	// this field shows that they were accepted.
	LastScaled int64 `json:"last_scaled,omitempty"`
}

// Skill holds the answer counts of one skill.
type Skill struct {
	Name   string `json:"name"`
	Events int64  `json:"events"`
	Right  int64  `json:"right"`
}

// profileVersion must be increased whenever a code change gives the same dataset a different profile.
const profileVersion = 1

// ErrProfile means that the data is not a valid profile of the current version.
var ErrProfile = errors.New("invalid dataset profile")

// Encode returns a profile as JSON. Equal profiles give equal bytes.
func (p *Profile) Encode() ([]byte, error) {
	data, err := json.Marshal(p)
	if err != nil {
		return nil, fmt.Errorf("encode profile: %w", err)
	}
	return data, nil
}

// DecodeProfile decodes the output of Encode. It returns ErrProfile for any other input.
func DecodeProfile(data []byte) (*Profile, error) {
	p := new(Profile)
	if err := json.Unmarshal(data, p); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrProfile, err)
	}
	if err := p.check(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrProfile, err)
	}
	return p, nil
}

func (p *Profile) check() error {
	if p.Version != profileVersion {
		return fmt.Errorf("it has version %d, but this binary reads version %d", p.Version, profileVersion)
	}
	if p.At < 0 || p.At > latest {
		return fmt.Errorf("the run time %d is out of range", p.At)
	}
	for k, s := range p.Skills {
		if k > 0 && dataplane.Shortlex(p.Skills[k-1].Name, s.Name) >= 0 {
			return fmt.Errorf("the skills are not sorted at index %d", k)
		}
		if s.Events < 1 || s.Right < 0 || s.Right > s.Events {
			return fmt.Errorf("skill %d has invalid counts: %d correct answers out of %d", k, s.Right, s.Events)
		}
	}
	if err := p.Whole.check(wholeDay, wholeDay, len(p.Skills)); err != nil {
		return fmt.Errorf("sample of whole histories: %w", err)
	}
	if err := p.Recent.check(0, recentDays-1, len(p.Skills)); err != nil {
		return fmt.Errorf("sample of recent days: %w", err)
	}
	return nil
}

// check returns an error if a sample has too many students, or cells with days or skills that are
// out of range.
func (s *Sample) check(from, to int32, skills int) error {
	if len(s.Students) > maxSample || int64(len(s.Students)) > s.Of {
		return fmt.Errorf("a sample of %d students out of %d is not valid", len(s.Students), s.Of)
	}
	for _, v := range s.Students {
		for _, c := range v.cells {
			if c.day < from || c.day > to || int(c.skill) >= skills {
				return fmt.Errorf("the cell for day %d and skill %d of %d is out of range", c.day, c.skill, skills)
			}
		}
	}
	return nil
}
