package wire

import "slices"

// VersionStages has the stage of each version of a model, as its history gives it.
type VersionStages struct {
	Stages   map[int]ModelStage // of each version that is not deleted, but for external ones
	External map[int]ModelStage // of those; nil if there never was one
	// Past are the versions that production can go back through; the last one is
	// in production.
	Past []int
}

// Replay returns the stages of versions after the changes, which are in the order of their index.
func Replay(changes []ModelChange) VersionStages {
	s := VersionStages{Stages: map[int]ModelStage{}}
	for _, c := range changes {
		s.apply(c)
	}
	return s
}

// apply applies one change.
func (s *VersionStages) apply(c ModelChange) {
	switch {
	case c.What == ChangeDeleted:
		delete(s.Stages, c.Version)
		delete(s.External, c.Version)
		s.Past = slices.Compact(slices.DeleteFunc(s.Past, func(v int) bool { return v == c.Version }))
		return
	case c.To == "":
		return
	case c.External:
		if s.External == nil {
			s.External = map[int]ModelStage{}
		}
		s.External[c.Version] = c.To
		return
	case c.To == Production && c.What == ChangeRolledBack:
		for len(s.Past) > 0 && s.Production() != c.Version {
			s.replace(Production, Archived)
			s.Past = s.Past[:len(s.Past)-1]
		}
	case c.To == Production:
		s.replace(Production, Archived)
		s.Past = append(s.Past, c.Version)
	case c.To == Staging:
		s.replace(Staging, Development)
	}
	s.Stages[c.Version] = c.To
}

// replace moves the version in a stage to another one.
func (s *VersionStages) replace(from, to ModelStage) {
	for v, stage := range s.Stages {
		if stage == from {
			s.Stages[v] = to
		}
	}
}

// Production is the version in production; 0: none.
func (s *VersionStages) Production() int { return s.back(1) }

// Previous is the version that a rollback goes to; 0: none.
func (s *VersionStages) Previous() int { return s.back(2) }

// back returns the n-th newest version that was in production; 0: there is none.
func (s *VersionStages) back(n int) int {
	if len(s.Past) < n {
		return 0
	}
	return s.Past[len(s.Past)-n]
}

// Staging is the version in staging; 0: none.
func (s *VersionStages) Staging() int {
	for v, stage := range s.Stages {
		if stage == Staging {
			return v // there is one at most
		}
	}
	return 0
}
