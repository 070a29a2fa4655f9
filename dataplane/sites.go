package dataplane

import "slices"

// maxStudentSites limits each list of StudentSites, because the replicated state stores the lists with every dataset.
const maxStudentSites = 256

// StudentSites lists the sites (homePage) of the xAPI accounts whose student IDs include the site. Datasets store only masked
// IDs, so an erasure needs the sites to find an account by its name.
type StudentSites struct {
	Prefixes   []string `json:"prefixes,omitempty"`   // sorted sites of the IDs that have the form "site / name"
	Suffixes   []string `json:"suffixes,omitempty"`   // sorted sites of the IDs that have the form "name / site"
	Incomplete bool     `json:"incomplete,omitempty"` // some IDs may have other sites or another form
}

// IsEmpty reports whether no student ID is known to include a site. s may be nil.
func (s *StudentSites) IsEmpty() bool {
	return s == nil || (len(s.Prefixes)+len(s.Suffixes) == 0 && !s.Incomplete)
}

// Add merges other sites into s. If there are too many sites, it keeps the first in sort order and sets s.Incomplete.
func (s *StudentSites) Add(other StudentSites) {
	s.Incomplete = s.Incomplete || other.Incomplete
	s.Prefixes = s.union(s.Prefixes, other.Prefixes)
	s.Suffixes = s.union(s.Suffixes, other.Suffixes)
}

func (s *StudentSites) union(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	all = slices.Compact(all)
	if len(all) > maxStudentSites {
		s.Incomplete = true
		return all[:maxStudentSites]
	}
	return all
}
