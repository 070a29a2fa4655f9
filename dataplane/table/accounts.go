package table

import (
	"regexp"
	"slices"
	"strings"

	"cohort/dataplane/mask"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// An xAPI account is a site (homePage) and a name (xAPI 1.0.3, part two, section 2.4.2.4). A student's ID is either the
// name or "site / name". Only the mapping decides between the two forms, so an ID never changes when a second site appears.

// accountName matches the column of an account's name.
var accountName = regexp.MustCompile(`actor[._]account[._]name$`)

// accounts checks the xAPI accounts of the answers.
type accounts struct {
	mask        *mask.Masker
	nameColumn  string
	siteColumn  string
	layout      idLayout
	includeSite bool // the student IDs have the form "site / name"
	matchErased bool // an erasure applies to both forms of an ID

	erased    map[account]bool  // every account that was seen, and whether it is erased under the other form of its ID
	firstSite map[string]string // keyed by the name
	shared    map[string]bool   // names that occur at several sites
	sites     []string          // the first maxSites distinct sites
}

// account holds a student's ID and the homePage of the statement, which may be empty.
type account struct{ student, site string }

// maxSites is enough to know whether the site varies.
const maxSites = 2

// prepareAccounts initialises m.accounts if the student expression uses the name of an xAPI account. It returns the
// account's homePage column if the mapping omits that column, so that the caller can read it too. Otherwise it returns
// "".
func (m *Mapper) prepareAccounts() (siteColumn string) {
	operands := schema.OperandNames(m.c.Student)
	k := slices.IndexFunc(operands, accountName.MatchString)
	if k < 0 {
		return ""
	}
	if m.accounts == nil {
		nameColumn := operands[k]
		site := siteColumnOf(nameColumn)
		m.accounts = &accounts{
			mask:        m.mask,
			nameColumn:  nameColumn,
			siteColumn:  site,
			layout:      layoutOf(m.c.Student),
			includeSite: detect.MatchColumn(site, operands) >= 0,
			matchErased: !m.Rules.Before(schema.IdentityRules),
			erased:      map[account]bool{},
			firstSite:   map[string]string{},
			shared:      map[string]bool{},
		}
	}
	if m.accounts.includeSite {
		return ""
	}
	return m.accounts.siteColumn
}

// add records the account of an answer, and reports whether its student was erased under the other form of the ID.
func (a *accounts) add(student, site string) (isErased bool) {
	if isErased, ok := a.erased[account{student, site}]; ok {
		return isErased
	}
	student = strings.Clone(student)
	site = strings.Clone(site)
	isErased = a.isErased(student, site)
	a.erased[account{student, site}] = isErased
	if !isErased && !value.Missing(site) {
		a.addSite(student, detect.NormalSite(site))
	}
	return isErased
}

// isErased is like add, but records nothing.
func (a *accounts) isErased(student, site string) bool {
	return a.matchErased && a.isErasedInOtherForm(student, site)
}

// isErasedInOtherForm reports whether the student was erased under the ID of a mapping that adds, omits or reorders the site.
// If the mapping omits the site, site is the account's homePage. If the mapping includes it, site is empty and student holds
// both parts.
func (a *accounts) isErasedInOtherForm(student, site string) bool {
	if site != "" {
		return a.isErasedAt(site, student)
	}
	site, name, ok := a.layout.split(student)
	return ok && (a.mask.IsErasedAtEverySite(name) || a.isErasedAt(site, name))
}

// isErasedAt reports whether an account was erased under its full ID, whose parts may be in either order.
func (a *accounts) isErasedAt(site, name string) bool {
	return a.mask.IsErased(site+schema.NameSeparator+name) || a.mask.IsErased(name+schema.NameSeparator+site)
}

// addSite records that an account name occurs at a site. It marks the name as shared if the name first occurred at
// another site.
func (a *accounts) addSite(name, site string) {
	if len(a.sites) < maxSites && !slices.Contains(a.sites, site) {
		a.sites = append(a.sites, site)
	}
	first, isKnown := a.firstSite[name]
	switch {
	case !isKnown:
		a.firstSite[name] = site
	case first != site:
		a.shared[name] = true
	}
}

// AccountFindings describes the xAPI accounts that were read by a mapping that omits their site.
type AccountFindings struct {
	Sites       []string // up to two distinct sites
	SharedNames int      // number of names that occur at several sites
	SiteColumn  string
	Student     string // the student expression with the site added
}

// Accounts returns the findings about xAPI accounts. They are empty if the students are not accounts, or if their IDs include the site.
func (m *Mapper) Accounts() AccountFindings {
	a := m.accounts
	if a == nil || a.includeSite {
		return AccountFindings{}
	}
	siteAndName := a.siteColumn + schema.JoinOperator + a.nameColumn
	return AccountFindings{
		Sites:       a.sites,
		SharedNames: len(a.shared),
		SiteColumn:  a.siteColumn,
		Student:     strings.Replace(m.c.Student, a.nameColumn, siteAndName, 1),
	}
}
