package table

import (
	"maps"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// idLayout describes a student ID that joins the site and the name of an xAPI account, and possibly other columns.
type idLayout struct {
	operands   int // 0 if the ID does not join a site and a name
	site, name int // indexes of the two operands
}

// layoutOf returns the layout of the first alternative of a student expression that joins a site and a name.
func layoutOf(expression string) idLayout {
	for _, alternative := range schema.Alternatives(expression) {
		operands := schema.OperandNames(alternative)
		name := slices.IndexFunc(operands, accountName.MatchString)
		if name < 0 {
			continue
		}
		if site := detect.MatchColumn(siteColumnOf(operands[name]), operands); site >= 0 {
			return idLayout{operands: len(operands), site: site, name: name}
		}
	}
	return idLayout{}
}

// siteColumnOf returns the homePage column of an account. nameColumn must match accountName.
func siteColumnOf(nameColumn string) string {
	return strings.TrimSuffix(nameColumn, "name") + "homePage"
}

// split returns the site and the name in a student ID. Only the name may contain the separator. ok is false if the ID has
// another layout.
func (l idLayout) split(student string) (site, name string, ok bool) {
	parts := strings.Split(" "+student+" ", schema.NameSeparator) // an ID with an empty operand may have been trimmed
	extra := len(parts) - l.operands
	if l.operands == 0 || extra < 0 {
		return "", "", false
	}
	nameEnd := l.name + extra + 1
	name = strings.Join(parts[l.name:nameEnd], schema.NameSeparator)
	parts = slices.Replace(parts, l.name, nameEnd, name)
	return strings.TrimSpace(parts[l.site]), strings.TrimSpace(name), true
}

// IncludesSite reports whether a student expression joins the site and the name of an xAPI account.
func IncludesSite(expression string) bool { return layoutOf(expression).operands > 0 }

// StudentSites returns the sites in the student IDs that were read. It returns nil if the IDs join only other columns. The values
// of other columns are never listed, because they may identify a student.
func (m *Mapper) StudentSites() *dataplane.StudentSites {
	joins := strings.Count(m.c.Student, schema.JoinOperator)
	switch {
	case joins == 0:
		return &dataplane.StudentSites{}
	case !IncludesSite(m.c.Student):
		return nil
	case joins > 1 || m.accounts == nil:
		return &dataplane.StudentSites{Incomplete: true}
	}
	all := &dataplane.StudentSites{}
	if m.accounts.layout.site == 0 {
		all.Add(dataplane.StudentSites{Prefixes: m.accounts.sitesInIDs()})
	} else {
		all.Add(dataplane.StudentSites{Suffixes: m.accounts.sitesInIDs()})
	}
	return all
}

// sitesInIDs returns the distinct sites in the IDs of the students who are not erased, in any order.
func (a *accounts) sitesInIDs() []string {
	sites := map[string]bool{}
	for seen, isErased := range a.erased {
		site, _, ok := a.layout.split(seen.student)
		if ok && !isErased && !a.mask.IsErased(seen.student) {
			sites[value.Name(site)] = true
		}
	}
	return slices.Collect(maps.Keys(sites))
}

// FullIDs returns the student ID that an account name has at each site. sites may be nil.
func FullIDs(sites *dataplane.StudentSites, name string) (ids []string) {
	if sites == nil {
		return nil
	}
	name = strings.TrimSpace(name)
	for _, site := range sites.Prefixes {
		ids = append(ids, site+schema.NameSeparator+name)
	}
	for _, site := range sites.Suffixes {
		ids = append(ids, name+schema.NameSeparator+site)
	}
	return ids
}
